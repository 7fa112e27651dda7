{{- if include "judge-relay.hasSecret" . }}
{{- $name := include "judge-relay.name" . }}
{{- $secrets := deepCopy .Values.secrets }}
{{- if .Values.trial.enabled }}
{{- $seed := .Values.trial.seed }}
{{- $variables := list "JUDGE_RELAY_CALLBACK_KEYS" "JUDGE_RELAY_ADMIN_TOKEN" "HENG_AK" "HENG_SK" "POSTGRES_PASSWORD" "REDIS_PASSWORD" }}
{{- $stored := lookup "v1" "Secret" .Release.Namespace $name | dig "data" dict }}
{{- range concat $variables (ternary (list "JUDGER_SANDBOX_TOKEN") (list "HENG_OBSERVER_AK" "HENG_OBSERVER_SK") .Values.judger.enabled) }}
{{- $prefix := ternary "k1:" "" (eq . "JUDGE_RELAY_CALLBACK_KEYS") }}
{{- $value := print . ":" ($seed | default (randAlphaNum 48)) | sha256sum | trunc 48 | print $prefix }}
{{- if not $seed }}
{{- /* An upgrade keeps what the installation made up. */}}
{{- $value = get $stored . | b64dec | default $value }}
{{- end }}
{{- $_ := set $secrets . (get $secrets . | default $value) }}
{{- end }}
{{- end }}
apiVersion: v1
kind: Secret
{{ include "judge-relay.metadata" (dict "root" . "name" $name) }}
{{- /* Not stringData, which would keep a variable after its removal. */}}
data:
  {{- range $variable, $value := $secrets }}
  {{ $variable }}: {{ b64enc $value }}
  {{- end }}
{{- end }}

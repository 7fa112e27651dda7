{{- if include "judge-relay.hasSecret" . }}
{{- $name := include "judge-relay.name" . }}
{{- $secrets := deepCopy .Values.secrets }}
{{- if .Values.trial.enabled }}
{{- $madeUp := dict "JUDGE_RELAY_CALLBACK_KEYS" (print "k1:" (randAlphaNum 48)) }}
{{- $variables := list "JUDGE_RELAY_ADMIN_TOKEN" "HENG_AK" "HENG_SK" "POSTGRES_PASSWORD" "REDIS_PASSWORD" }}
{{- range concat $variables (ternary (list "JUDGER_SANDBOX_TOKEN") (list "HENG_OBSERVER_AK" "HENG_OBSERVER_SK") .Values.judger.enabled) }}
{{- $_ := set $madeUp . (randAlphaNum 48) }}
{{- end }}
{{- /* An upgrade keeps what the installation made up. */}}
{{- $stored := lookup "v1" "Secret" .Release.Namespace $name | dig "data" dict }}
{{- range $variable, $value := $madeUp }}
{{- $_ := set $secrets $variable (get $secrets $variable | default (get $stored $variable | b64dec) | default $value) }}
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

{{- $name := include "judge-relay.name" . }}
{{- $secrets := deepCopy (.Values.secrets | default dict) }}
{{- if include "judge-relay.hasSecret" . }}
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
{{- /* A pod reads only the Secrets of its own namespace, so the sandboxes get a copy of their token. */}}
{{- with include "judge-relay.sandboxNamespace" . }}
{{- $token := include "judge-relay.storedSandboxToken" $ }}
{{- if not (hasKey $.Values.secretKeys "JUDGER_SANDBOX_TOKEN") }}
{{- $token = get $secrets "JUDGER_SANDBOX_TOKEN" | b64enc | default $token }}
{{- end }}
{{- if $token }}
---
apiVersion: v1
kind: Secret
{{ include "judge-relay.metadata" (dict "root" $ "name" (print $name "-sandbox") "namespace" .) }}
data:
  JUDGER_SANDBOX_TOKEN: {{ quote $token }}
{{- end }}
{{- end }}

{{- $name := include "judge-relay.name" . }}
{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
{{ include "judge-relay.metadata" (dict "root" . "name" $name "labels" .Values.serviceMonitor.labels) }}
spec:
  selector:
    matchExpressions:
      - { key: app.kubernetes.io/name, operator: In, values: [{{ $name }}, {{ $name }}-judger] }
  endpoints:
    - { port: http, interval: 15s }
{{- end }}
{{- if .Values.prometheusRule.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{ include "judge-relay.metadata" (dict "root" . "name" $name "labels" .Values.prometheusRule.labels) }}
spec:
  {{- .Files.Get "prometheus-rules.yaml" | fromYaml | toYaml | nindent 2 }}
{{- end }}

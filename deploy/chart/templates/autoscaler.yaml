{{- $scaling := .Values.sandbox.autoscaling | default dict }}
{{- if and .Values.judger.enabled $scaling.enabled (not $scaling.external) }}
{{- $name := print (include "judge-relay.name" .) "-sandbox" }}
{{- if gt (int $scaling.minReplicas) (int $scaling.maxReplicas) }}
{{- fail "sandbox.autoscaling.minReplicas is above maxReplicas. Lower the first, or raise the second." }}
{{- end }}
{{- $resources := (include "judge-relay.sandboxSizes" . | fromJson).resources }}
{{- if not (or $scaling.metrics (dig "requests" "cpu" "" $resources) (dig "limits" "cpu" "" $resources)) }}
{{- fail "sandbox.autoscaling measures a share of sandbox.resources.requests.cpu, which is missing. Set it to the number of slots." }}
{{- end }}
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
{{ include "judge-relay.metadata" (dict "root" . "name" $name "namespace" (include "judge-relay.sandboxNamespace" .)) }}
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: {{ $name }} }
  minReplicas: {{ $scaling.minReplicas }}
  maxReplicas: {{ $scaling.maxReplicas }}
  {{- with $scaling.behavior }}
  behavior:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  metrics:
    {{- with $scaling.metrics }}
    {{- toYaml . | nindent 4 }}
    {{- else }}
    - type: Resource
      resource:
        name: cpu
        target: { type: Utilization, averageUtilization: {{ $scaling.cpuPercent }} }
    {{- end }}
{{- end }}

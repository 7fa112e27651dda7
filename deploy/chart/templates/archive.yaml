{{- if and .Values.archive.enabled (not .Values.archive.existingClaim) }}
apiVersion: v1
kind: PersistentVolumeClaim
{{ include "judge-relay.metadata" (dict "root" . "name" (print (include "judge-relay.name" .) "-archive")) }}
  annotations: { helm.sh/resource-policy: keep }
spec:
  accessModes: [{{ .Values.archive.accessMode }}]
  {{- with .Values.archive.storageClass }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources:
    requests: { storage: {{ .Values.archive.size }} }
{{- end }}

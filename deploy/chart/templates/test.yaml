apiVersion: v1
kind: Pod
{{ include "judge-relay.metadata" (dict "root" . "name" (print (include "judge-relay.name" .) "-drill")) }}
  annotations: { helm.sh/hook: test }
spec:
  {{- include "judge-relay.drill" (dict "root" . "args" .Values.drill.args) | nindent 2 }}

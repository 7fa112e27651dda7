{{- if .Values.judger.enabled }}
{{- $sandbox := .Values.sandbox }}
{{- $name := print (include "judge-relay.name" .) "-sandbox" }}
{{- $this := dict "root" . "name" $name }}
apiVersion: apps/v1
kind: Deployment
{{ include "judge-relay.metadata" $this }}
spec:
  replicas: {{ $sandbox.replicas }}
  # Their nodes may have no room for one more.
  strategy:
    rollingUpdate: { maxUnavailable: 1, maxSurge: 0 }
  selector:
    matchLabels: { app.kubernetes.io/name: {{ $name }} }
  template:
    metadata:
      labels:
        {{- include "judge-relay.labels" $this | nindent 8 }}
      annotations:
        checksum/secrets: {{ include "judge-relay.checksum" (dict "root" . "variables" (list "JUDGER_SANDBOX_TOKEN")) | quote }}
    spec:
      {{- include "judge-relay.pod" (dict "root" . "placement" $sandbox) | nindent 6 }}
      containers:
        - name: go-judge
          image: {{ quote $sandbox.image }}
          imagePullPolicy: {{ .Values.imagePullPolicy }}
          # It makes namespaces and cgroups for the programs.
          securityContext: { privileged: true }
          args: [-http-addr, ":5050", -parallelism, {{ quote $sandbox.slots }}, -file-timeout, 30m, -no-fallback]
          env:
            - name: ES_AUTH_TOKEN
              valueFrom: { secretKeyRef: {{ include "judge-relay.secretKey" (dict "root" . "variable" "JUDGER_SANDBOX_TOKEN") }} }
            {{- include "judge-relay.env" $sandbox.env | trim | nindent 12 }}
          ports:
            - { name: http, containerPort: 5050 }
          resources:
            {{- toYaml $sandbox.resources | nindent 12 }}
          volumeMounts:
            - { name: cache, mountPath: /dev/shm }
          readinessProbe:
            httpGet: { path: /version, port: http }
            periodSeconds: 3
            timeoutSeconds: 5
          livenessProbe:
            httpGet: { path: /version, port: http }
            timeoutSeconds: 5
            failureThreshold: 6
      volumes:
        - { name: cache, emptyDir: { medium: Memory, sizeLimit: {{ $sandbox.cacheSize }} } }
---
# Headless: the judger finds each sandbox by this name, and keeps a job on one.
{{ include "judge-relay.innerService" (merge (dict "port" 5050 "portName" "http" "isHeadless" true) $this) }}
{{- end }}

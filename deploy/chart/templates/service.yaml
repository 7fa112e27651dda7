{{- $name := include "judge-relay.name" . }}
{{- $this := dict "root" . "name" $name "part" .Values }}
{{- /* Everything that a replica reads at its start from outside the pod's spec. */}}
{{- $read := list (include "judge-relay.checksum" (dict "root" . "variables" (keys .Values.secrets .Values.secretKeys | sortAlpha))) }}
{{- with .Values.existingSecret }}
{{- $read = append $read (lookup "v1" "Secret" $.Release.Namespace . | dig "data" dict) }}
{{- end }}
{{- range .Values.caFiles }}
{{- $read = append $read (lookup "v1" (ternary "Secret" "ConfigMap" (hasKey . "secret")) $.Release.Namespace (.secret | default .configMap) | dig "data" .key "") }}
{{- end }}
{{- $annotations := dict "prometheus.io/scrape" "true" "prometheus.io/port" "8081" "checksum/secrets" (toJson $read | sha256sum) }}
{{- include "judge-relay.account" $this }}
apiVersion: apps/v1
kind: Deployment
{{ include "judge-relay.metadata" $this }}
spec:
  replicas: {{ .Values.replicas }}
  # Callbacks can arrive at any time, so a new pod must be ready before an old one goes.
  strategy:
    rollingUpdate: { maxUnavailable: 0, maxSurge: 1 }
  # Lets each old pod close its database connections before the next one goes.
  minReadySeconds: 10
  selector:
    matchLabels: { app.kubernetes.io/name: {{ $name }} }
  template:
    metadata:
      {{- include "judge-relay.podMetadata" (merge (dict "annotations" $annotations) $this) | nindent 6 }}
    spec:
      {{- include "judge-relay.pod" (dict "root" . "user" 10001 "spread" $name) | nindent 6 }}
      serviceAccountName: {{ include "judge-relay.accountName" $this | quote }}
      # For preStop and JUDGE_RELAY_DRAIN_MS.
      terminationGracePeriodSeconds: {{ div (.Values.env.JUDGE_RELAY_DRAIN_MS | default 25000) 1000 | add 15 }}
      containers:
        - name: judge-relay
          {{- include "judge-relay.container" $this | nindent 10 }}
          args: [serve]
          envFrom:
            {{- with .Values.existingSecret }}
            - secretRef: { name: {{ quote . }} }
            {{- end }}
            {{- if include "judge-relay.hasSecret" . }}
            - secretRef: { name: {{ $name }} }
            {{- end }}
          env:
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            {{- include "judge-relay.secretEnv" (dict "root" . "variables" (keys .Values.secretKeys | sortAlpha)) | trim | nindent 12 }}
            {{- include "judge-relay.env" (merge (include "judge-relay.ownVariables" . | fromYaml) .Values.env) | trim | nindent 12 }}
          ports:
            - { name: http, containerPort: 8080 }
            - { name: probes, containerPort: 8081 }
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - { name: uploads, mountPath: /tmp }
            {{- if .Values.archive.enabled }}
            - { name: archive, mountPath: /var/lib/judge-relay/archive }
            {{- end }}
            {{- if .Values.caFiles }}
            - { name: ca, mountPath: /etc/judge-relay/ca }
            {{- end }}
            {{- if .Values.passwordFiles }}
            - { name: passwords, mountPath: /etc/judge-relay/passwords }
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
          # Shows the cause of an exit in `kubectl describe pod`.
          terminationMessagePolicy: FallbackToLogsOnError
          # The Service briefly keeps sending requests to a terminating pod. SIGTERM comes after this.
          lifecycle:
            preStop:
              exec: { command: [sleep, "5"] }
          # Not /readyz: a restart does not help a replica that waits for PostgreSQL or migrates it.
          startupProbe:
            httpGet: { path: /healthz, port: probes }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 30
          readinessProbe:
            httpGet: { path: /readyz, port: probes }
            periodSeconds: 3
            timeoutSeconds: 2
            failureThreshold: 2
          # Only for a process that no longer answers. It restarts its own actors, and exits if that does not help.
          livenessProbe:
            httpGet: { path: /healthz, port: probes }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
      volumes:
        - { name: uploads, emptyDir: { sizeLimit: {{ .Values.uploads.size }} } }
        {{- if .Values.archive.enabled }}
        - name: archive
          persistentVolumeClaim: { claimName: {{ .Values.archive.existingClaim | default (print $name "-archive") | quote }} }
        {{- end }}
        {{- with .Values.caFiles }}
        - name: ca
          projected:
            sources:
              {{- range $peer, $file := . }}
              - {{ ternary "secret" "configMap" (hasKey $file "secret") }}:
                  name: {{ $file.secret | default $file.configMap | quote }}
                  items: [{ key: {{ quote $file.key }}, path: {{ $peer }}.pem }]
              {{- end }}
        {{- end }}
        {{- with .Values.passwordFiles }}
        - name: passwords
          projected:
            sources:
              {{- range $store, $file := . }}
              - secret:
                  name: {{ quote $file.secret }}
                  items: [{ key: {{ quote $file.key }}, path: {{ $store }} }]
              {{- end }}
        {{- end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
---
apiVersion: v1
kind: Service
{{ include "judge-relay.metadata" $this }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  ipFamilyPolicy: PreferDualStack
  selector: { app.kubernetes.io/name: {{ $name }} }
  {{- /* Never add the probes' port: it serves the metrics without a token, and this Service may be public. */}}
  ports:
    - { name: http, port: 8080, targetPort: http }
---
{{ include "judge-relay.disruptionBudget" $this }}

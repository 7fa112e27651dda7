{{/* What the chart's objects share. A definition with several arguments takes them as a dict, with the chart's context as "root". */}}

{{/* The name of the service's objects. Those of the other parts have a suffix, for which this leaves room. */}}
{{- define "judge-relay.name" -}}
{{ ternary .Release.Name (print .Release.Name "-judge-relay") (contains "judge-relay" .Release.Name) | trunc 52 | trimSuffix "-" }}
{{- end }}

{{/* root, name. Selectors use only the first label. */}}
{{- define "judge-relay.labels" -}}
app.kubernetes.io/name: {{ .name }}
app.kubernetes.io/instance: {{ .root.Release.Name | quote }}
app.kubernetes.io/part-of: judge-relay
{{- end }}

{{/* root, name; optionally more labels. No object names its namespace, so that the plain manifest works in any. */}}
{{- define "judge-relay.metadata" -}}
metadata:
  name: {{ .name }}
  labels:
    {{- include "judge-relay.labels" . | nindent 4 }}
    {{- with .labels }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}

{{/* defaults, overrides. An empty text removes a field as null does, because some tools drop a null before the chart sees it. */}}
{{- define "judge-relay.securityContext" -}}
{{- $context := .defaults }}
{{- range $field, $value := .overrides }}
{{- if has (toJson $value) (list `null` `""`) }}
{{- $_ := unset $context $field }}
{{- else }}
{{- $_ := set $context $field $value }}
{{- end }}
{{- end -}}
securityContext:
  {{- toYaml $context | nindent 2 }}
{{- end }}

{{/* root, user; placement is the part of the values with nodeSelector and tolerations. */}}
{{- define "judge-relay.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
{{- if .user }}
{{- /* fsGroup makes a fresh volume writable. */}}
{{- $defaults := dict
  "runAsNonRoot" true "runAsUser" .user "runAsGroup" .user
  "fsGroup" .user "fsGroupChangePolicy" "OnRootMismatch"
  "seccompProfile" (dict "type" "RuntimeDefault")
}}
{{ include "judge-relay.securityContext" (dict "defaults" $defaults "overrides" .root.Values.podSecurityContext) }}
{{- end }}
{{- with .root.Values.imagePullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- range $field, $value := pick (.placement | default .root.Values) "nodeSelector" "tolerations" }}
{{- if $value }}
{{ $field }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{/* The name of the pods to put on different nodes. Those of an earlier rollout do not count, since they are about to go. */}}
{{- define "judge-relay.spread" -}}
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: kubernetes.io/hostname
    whenUnsatisfiable: ScheduleAnyway
    labelSelector:
      matchLabels: { app.kubernetes.io/name: {{ . }} }
    matchLabelKeys: [pod-template-hash]
{{- end }}

{{/* root, name */}}
{{- define "judge-relay.disruptionBudget" -}}
# A drain takes one pod at a time, also if it is the only one.
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "judge-relay.metadata" . }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: { app.kubernetes.io/name: {{ .name }} }
{{- end }}

{{/* root; image, by default the service's. */}}
{{- define "judge-relay.container" -}}
image: {{ .image | default .root.Values.image | quote }}
imagePullPolicy: {{ .root.Values.imagePullPolicy }}
{{- $defaults := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
{{ include "judge-relay.securityContext" (dict "defaults" $defaults "overrides" .root.Values.securityContext) }}
{{- end }}

{{/* For the small containers of the drill and the trial. */}}
{{- define "judge-relay.smallResources" -}}
resources:
  requests: { cpu: 50m, memory: 64Mi }
  limits: { memory: 1Gi }
{{- end }}

{{/* root, name, port, portName; optionally isHeadless, and the name of its pods if that is another. */}}
{{- define "judge-relay.innerService" -}}
apiVersion: v1
kind: Service
{{ include "judge-relay.metadata" . }}
spec:
  {{- if .isHeadless }}
  clusterIP: None
  {{- end }}
  selector: { app.kubernetes.io/name: {{ .pods | default .name }} }
  ports:
    - { name: {{ .portName }}, port: {{ .port }} }
{{- end }}

{{/* root, args: the spec of a pod that runs the drill. */}}
{{- define "judge-relay.drill" -}}
restartPolicy: Never
{{ include "judge-relay.pod" (dict "root" .root "user" 10001) }}
containers:
  - name: drill
    {{- include "judge-relay.container" . | nindent 4 }}
    args: {{ concat (list "drill" "installation" "--url" (printf "http://%s:8080" (include "judge-relay.name" .root))) .args | toJson }}
    env:
      {{- include "judge-relay.secretEnv" (dict "root" .root "variables" (list "JUDGE_RELAY_ADMIN_TOKEN")) | trim | nindent 6 }}
    {{- include "judge-relay.smallResources" . | nindent 4 }}
{{- end }}

{{/* root, suffix, hook, args: a pod that runs the drill as that hook of Helm. */}}
{{- define "judge-relay.drill" }}
{{- $values := .root.Values }}
{{- $name := include "judge-relay.name" .root }}
{{- $this := dict "root" .root "name" (print $name "-drill") "part" $values.drill }}
{{- $args := concat (list "drill" "installation" "--url" (printf "http://%s:8080" $name)) .args $values.drill.args }}
{{- with include "judge-relay.drillLanguage" .root }}
{{- $args = concat $args (list "--language" .) }}
{{- end -}}
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-{{ .suffix }}
  {{- include "judge-relay.podMetadata" (merge (dict "annotations" (dict "helm.sh/hook" .hook)) $this) | nindent 2 }}
spec:
  restartPolicy: Never
  {{- include "judge-relay.pod" (dict "root" .root "user" 10001) | nindent 2 }}
  serviceAccountName: {{ include "judge-relay.accountName" (dict "name" $name "part" $values) | quote }}
  containers:
    - name: drill
      {{- include "judge-relay.container" . | nindent 6 }}
      args: {{ toJson $args }}
      env:
        {{- include "judge-relay.secretEnv" (dict "root" .root "variables" (list "JUDGE_RELAY_ADMIN_TOKEN")) | trim | nindent 8 }}
      {{- include "judge-relay.smallResources" . | nindent 6 }}
{{- end }}

{{/* The first of the drill's languages that JUDGER_ONLY_LANGUAGES names. Empty if there is none, or if drill.args chooses.
The drill can ask the judger instead, but not while that is being replaced. */}}
{{- define "judge-relay.drillLanguage" }}
{{- if and .Values.judger.enabled (not (join " " .Values.drill.args | contains "--language")) }}
{{- $offered := .Values.judger.env.JUDGER_ONLY_LANGUAGES | default "" | toString | nospace | splitList "," }}
{{- $usable := list }}
{{- range list "cpp" "c" "python" }}
{{- if has . $offered }}{{ $usable = append $usable . }}{{ end }}
{{- end }}
{{- first $usable | default "" }}
{{- end }}
{{- end }}

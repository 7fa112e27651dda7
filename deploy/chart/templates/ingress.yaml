{{- if .Values.ingress.enabled }}
{{- $name := include "judge-relay.name" . }}
{{- $ingress := .Values.ingress }}
{{- $host := required "ingress.host is missing. Set it to the host name under which clients reach the service." $ingress.host }}
{{- if not (or $ingress.tlsSecret $ingress.tlsEndsElsewhere) }}
{{- fail "ingress.tlsSecret is missing, so tokens would travel in plain text. Set it to the Secret with your certificate. If a load balancer or the ingress controller's own certificate provides TLS, set ingress.tlsEndsElsewhere=true." }}
{{- end }}
{{- /* Some controllers refuse a dot in the path of another type. */}}
{{- $paths := dict "/" "Exact" "/v1" "Prefix" "/dashboard" "Prefix" "/openapi.json" "ImplementationSpecific" }}
{{- if $ingress.callbacks }}
{{- $_ := set $paths "/heng" "Prefix" }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: Ingress
{{ include "judge-relay.metadata" (dict "root" . "name" $name) }}
  {{- with $ingress.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with $ingress.tlsSecret }}
  tls:
    - { hosts: [{{ quote $host }}], secretName: {{ quote . }} }
  {{- end }}
  rules:
    - host: {{ quote $host }}
      http:
        paths:
          {{- range $path, $type := $paths }}
          - path: {{ $path }}
            pathType: {{ $type }}
            backend: { service: { name: {{ $name }}, port: { name: http } } }
          {{- end }}
{{- end }}

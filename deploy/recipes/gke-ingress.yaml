# GKE's Ingress ignores the port of the readiness probe, so it considers every replica unhealthy. To fix this, create
# this BackendConfig and refer to it in your values:
#
#   service:
#     annotations:
#       cloud.google.com/backend-config: '{"default": "judge-relay"}'
#       cloud.google.com/neg: '{"ingress": true}'
apiVersion: cloud.google.com/v1
kind: BackendConfig
metadata: { name: judge-relay }
spec:
  timeoutSec: 3600
  healthCheck: { type: HTTP, port: 8080, requestPath: /readyz }

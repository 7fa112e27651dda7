# Use these values to try judge-relay on an empty cluster. You don't need PostgreSQL, Redis, a judge, secrets or
# volumes, and `helm install` finishes when the first verdict arrives.
trial:
  enabled: true
  # If you use Argo CD or `helm template`, set this to the output of `openssl rand -hex 32` before you install, and keep
  # it secret. These tools can't read the installed secrets, so without a seed they generate new ones every time.
  seed: ""
database:
  connectionBudget: 197
resources:
  requests: { cpu: 100m, memory: 128Mi }
# These values apply only if you also set judger.enabled=true.
sandbox:
  replicas: 1
  resources:
    requests: { cpu: 250m, memory: 512Mi }

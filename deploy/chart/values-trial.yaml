# A trial on an empty cluster: it needs no stores, judge, secrets or volumes, and `helm install` ends with the first verdict.
trial:
  enabled: true
  # With Argo CD or `helm template`, set this to the output of `openssl rand -hex 32` before you install, and keep it secret.
  # Those tools cannot read the installed secrets, so without a seed they make new ones each time.
  seed: ""
database:
  connectionBudget: 197
resources:
  requests: { cpu: 100m, memory: 128Mi }
# In case you add judger.enabled=true.
sandbox:
  replicas: 1
  resources:
    requests: { cpu: 250m, memory: 512Mi }

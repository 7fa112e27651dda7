# Scales the sandboxes with KEDA, by the judge_relay_slots_wanted metric.
#
# Set sandbox.autoscaling to {enabled: true, external: true, maxReplicas: 8} in your values, and create this object in
# the sandboxes' namespace.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata: { name: judge-relay-sandbox }
spec:
  # The sandboxes' Deployment, which is named after your release.
  scaleTargetRef: { name: judge-relay-sandbox }
  minReplicaCount: 2
  maxReplicaCount: 8
  advanced:
    horizontalPodAutoscalerConfig:
      # Wait for 30 quiet minutes before scaling down, so that the sandboxes keep their caches through a lull.
      behavior: { scaleDown: { stabilizationWindowSeconds: 1800 } }
  triggers:
    - type: prometheus
      metadata:
        serverAddress: http://prometheus.monitoring:9090
        # Every replica reports the full total, so the query uses `max`. You get the `namespace` label from both the
        # ServiceMonitor and the usual annotation-based scraping. If you have two releases in one namespace, also filter
        # by the name of the service's Deployment. Use job="NAME" with the ServiceMonitor, and
        # app_kubernetes_io_name="NAME" otherwise.
        query: max(judge_relay_slots_wanted{namespace="judge"})
        # The same as sandbox.slots. You can raise it if you don't mind a short queue.
        threshold: "2"
        ignoreNullValues: "false"

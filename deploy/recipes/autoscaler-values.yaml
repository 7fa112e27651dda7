# Chart values that make the chart's HorizontalPodAutoscaler scale the sandboxes by the judge_relay_slots_wanted metric.
#
# First, add this rule to prometheus-adapter's externalRules. To adapt its query, see the comment in keda.yaml.
#
#   - seriesQuery: judge_relay_slots_wanted
#     resources: { overrides: { namespace: { resource: namespace } } }
#     metricsQuery: max(judge_relay_slots_wanted{namespace="judge"})
sandbox:
  autoscaling:
    enabled: true
    # Wait for 30 quiet minutes before scaling down, so that the sandboxes keep their caches through a lull.
    behavior: { scaleDown: { stabilizationWindowSeconds: 1800 } }
    metrics:
      - type: External
        external:
          metric: { name: judge_relay_slots_wanted }
          # The same as sandbox.slots. You can raise it if you don't mind a short queue.
          target: { type: AverageValue, averageValue: 2 }

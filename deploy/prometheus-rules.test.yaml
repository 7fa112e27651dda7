# Each alert fires for what it is about, and for nothing else: promtool test rules deploy/prometheus-rules.test.yaml
rule_files: [prometheus-rules.yaml]
evaluation_interval: 1m
tests:
  - name: all is well, with a short breaker, one restart and a long rejudge
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_collector_up{instance="a"}', values: '1x40' }
      - { series: 'judge_relay_actor_restarts{actor="OutboxPoller", instance="a"}', values: '0x20 1x20' }
      - { series: 'judge_relay_outbox_oldest_seconds{destination="judge:default"}', values: '0 300 590 30x40' }
      - { series: 'judge_relay_outbox_oldest_seconds{destination="judge:rejudge"}', values: '90000x40' }
      - { series: 'judge_relay_outbox_oldest_seconds{destination="events"}', values: '1x40' }
      - { series: 'judge_relay_outbox_quarantined', values: '0x40' }
      - { series: 'judge_relay_breaker_open', values: '0x10 1 0x40' }
      - { series: 'judge_relay_controller_silent_seconds', values: '0+60x40' }
      - { series: 'judge_relay_attempts_live{state="accepted"}', values: '0x40' }
      - { series: 'judge_relay_controller_failing_seconds', values: '0x40' }
      - { series: 'judge_relay_reconciler_findings_total{kind="overdue"}', values: '0+0.1x40' }
      - { series: 'judge_relay_ledger{entry="committed", instance="a"}', values: '100+10x40' }
      - { series: 'judge_relay_ledger{entry="judged", instance="a"}', values: '90+10x40' }
      - { series: 'judge_relay_ledger{entry="waiting", instance="a"}', values: '10x40' }
      - { series: 'judge_relay_callbacks_total{kind="finish", outcome="applied"}', values: '0+10x40' }
      - { series: 'judge_relay_results_total{disposition="applied"}', values: '0+10x40' }
      - { series: 'judge_relay_callbacks_would_arrive{instance="a"}', values: '-1 1x40' }
      - { series: 'judge_relay_stream_length{stream="results"}', values: '0x40' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples: []
  - name: nothing is heard
    interval: 1m
    input_series: []
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayAbsent"}', value: 1 }
  - name: JudgeRelayCollectorFailed
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_collector_up{instance="a"}', values: '1x10 0x30' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayCollectorFailed"}', value: 1 }
  - name: JudgeRelaySubmissionsRefused
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_submissions_refused{cause="outdated_server"}', values: '0x10 1x30' }
    promql_expr_test:
      - expr: ALERTS
        eval_time: 9m
        exp_samples: []
      - expr: count by (alertname, cause) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples:
          - { labels: '{alertname="JudgeRelaySubmissionsRefused", cause="outdated_server"}', value: 1 }
  - name: a migration pages only after the last other replica has stopped
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="new"}', values: '1x50' }
      - { series: 'judge_relay_collector_up{instance="old"}', values: '1x40 stale' }
      - { series: 'judge_relay_collector_up{instance="new"}', values: '0x50' }
      - { series: 'judge_relay_start_waiting{cause="starting", instance="new"}', values: '1 0x49' }
      - { series: 'judge_relay_start_waiting{cause="migrating", instance="new"}', values: '0 1x49' }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 25m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayStartWaits"}', value: 1 }
      - expr: count by (alertname, cause) (ALERTS{alertstate="firing", severity="page"})
        eval_time: 45m
        exp_samples:
          - { labels: '{alertname="JudgeRelaySubmissionsRefused", cause="migrating"}', value: 1 }
  - name: JudgeRelayRedisFailing
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_redis_failing{cause="redis_full"}', values: '0x10 1x30' }
    promql_expr_test:
      - expr: ALERTS
        eval_time: 9m
        exp_samples: []
      - expr: count by (alertname, cause) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples:
          - { labels: '{alertname="JudgeRelayRedisFailing", cause="redis_full"}', value: 1 }
  - name: JudgeRelayDataLoss
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_data_losses_open', values: '0x10 1x30' }
    promql_expr_test:
      - expr: ALERTS
        eval_time: 9m
        exp_samples: []
      - expr: count by (alertname, cause) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples:
          - { labels: '{alertname="JudgeRelayDataLoss"}', value: 1 }
  - name: JudgeRelaySeveralPrimaries
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_several_primaries', values: '0x10 1x30' }
    promql_expr_test:
      - expr: ALERTS
        eval_time: 9m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples:
          - { labels: '{alertname="JudgeRelaySeveralPrimaries"}', value: 1 }
  - name: JudgeRelayOriginalOrCopy
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_awaits_copy_decision', values: '0x10 1x30' }
    promql_expr_test:
      - expr: ALERTS
        eval_time: 9m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples:
          - { labels: '{alertname="JudgeRelayOriginalOrCopy"}', value: 1 }
  - name: JudgeRelayActorDown
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_actor_up{actor="StreamPublisher", instance="a"}', values: '1x10 0x30' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayActorDown"}', value: 1 }
  - name: JudgeRelayActorRestarts
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_actor_restarts{actor="OutboxPoller", instance="a"}', values: '0x25 1 2 3 4 5x20' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayActorRestarts"}', value: 1 }
  - name: JudgeRelaySubmissionsWait
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_outbox_oldest_seconds{destination="judge:contest"}', values: '0+60x40' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelaySubmissionsWait"}', value: 1 }
  - name: JudgeRelayEventsWait
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_outbox_oldest_seconds{destination="events"}', values: '0+60x40' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayEventsWait"}', value: 1 }
  - name: JudgeRelayConsumerLag
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_event_consumer_lag_seconds{kind="reader", tenant="t", name="stopped"}', values: '0+60x40' }
      - { series: 'judge_relay_event_consumer_lag_seconds{kind="reader", tenant="t", name="slow"}', values: '200x40' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayConsumerLag"}', value: 1 }
  - name: JudgeRelayUnreadEventsExpire
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_event_consumer_retention_ratio{kind="reader", tenant="t", name="stopped"}', values: '0.6x40' }
      - { series: 'judge_relay_event_consumer_retention_ratio{kind="reader", tenant="t", name="slow"}', values: '0.4x40' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayUnreadEventsExpire"}', value: 1 }
  - name: JudgeRelayDeadLetters
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_dead_letters_open{cause="refused_400"}', values: '_x20 1x20' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayDeadLetters"}', value: 1 }
  - name: JudgeRelayQuarantine
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_outbox_quarantined', values: '0x20 1x20' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayQuarantine"}', value: 1 }
  - name: JudgeRelayLongTransaction
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_long_transaction_seconds{pid="7", user="backup", application="pg_dump"}', values: '60+60x40' }
    promql_expr_test:
      - expr: count by (alertname, pid, user) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayLongTransaction", pid="7", user="backup"}', value: 1 }
  - name: JudgeRelayBreakerOpen
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_breaker_open{instance="a"}', values: '0x20 1x20' }
      - { series: 'judge_relay_breaker_open{instance="b"}', values: '0x40' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayBreakerOpen"}', value: 1 }
  - name: JudgeRelayControllerSilent
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_controller_silent_seconds', values: '0+60x40' }
      - { series: 'judge_relay_attempts_live{state="accepted"}', values: '3x40' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayControllerSilent"}', value: 1 }
  - name: JudgeRelayJudgeSick
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_controller_failing_seconds', values: '0x20 0+60x20' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayJudgeSick"}', value: 1 }
  - name: JudgeRelayJudgerBroken
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_controller_problem{problem="judgers_at_fault"}', values: '0x20 1x20' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayJudgerBroken"}', value: 1 }
  - name: JudgeRelayCheckerFailing
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_controller_problem{problem="checker_failing"}', values: '0x20 1x20' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayCheckerFailing"}', value: 1 }
  - name: JudgeRelayNoJudger
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_controller_problem{problem="no_judger"}', values: '0x20 1x20' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayNoJudger"}', value: 1 }
  - name: JudgeRelaySandboxFailing
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_controller_problem{problem="sandbox_failing"}', values: '0x20 1x20' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelaySandboxFailing"}', value: 1 }
  - name: JudgeRelayDifferentJudgers
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_controller_problem{problem="different_judgers"}', values: '0x20 1x20' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayDifferentJudgers"}', value: 1 }
  - name: JudgeRelayCallbacksBlocked
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_controller_problem{problem="callbacks_blocked"}', values: '0x20 1x20' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayCallbacksBlocked"}', value: 1 }
  - name: JudgeRelayLinkFailing
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_controller_problem{problem="link_failing"}', values: '0x20 1x20' }
      - { series: 'judge_relay_stage_stalled{stage="judge"}', values: '0x20 1x20' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayLinkFailing"}', value: 1 }
  - name: JudgeRelayJudgingStalled
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_stage_stalled{stage="publish"}', values: '0x20 1x20' }
      - { series: 'judge_relay_stage_stalled{stage="test_data"}', values: '0x20 1x20' }
      - { series: 'judge_relay_stage_stalled{stage="webhook"}', values: '0x20 1x20' }
    promql_expr_test:
      - expr: count by (alertname, stage) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayJudgingStalled", stage="publish"}', value: 1 }
          - { labels: '{alertname="JudgeRelayJudgingStalled", stage="test_data"}', value: 1 }
          - { labels: '{alertname="JudgeRelayJudgingStalled", stage="webhook"}', value: 1 }
  - name: A fault of the judge hides only the stages before a result
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_controller_problem{problem="no_judger"}', values: '0x20 1x20' }
      - { series: 'judge_relay_controller_problem{problem="language_waiting"}', values: '0x20 1x20' }
      - { series: 'judge_relay_stage_stalled{stage="judge"}', values: '0x20 1x20' }
      - { series: 'judge_relay_stage_stalled{stage="log"}', values: '0x20 1x20' }
    promql_expr_test:
      - expr: count by (alertname, stage) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayNoJudger"}', value: 1 }
          - { labels: '{alertname="JudgeRelayJudgingStalled", stage="log"}', value: 1 }
  - name: A failing language
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_controller_problem{problem="language_waiting"}', values: '0x20 1x20' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayLanguageMissing"}', value: 1 }
  - name: JudgeRelayLanguageMissing
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_controller_problem{problem="language_missing"}', values: '0x20 1x20' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayLanguageMissing"}', value: 1 }
  - name: JudgeRelayStandbyUnready
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_controller_problem{problem="standby_unready"}', values: '0x20 1x20' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayStandbyUnready"}', value: 1 }
  - name: JudgeRelayStandbyLost
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_controller_problem{problem="standby_lost"}', values: '0x20 1x20' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayStandbyLost"}', value: 1 }
  - name: JudgeRelayCallbacksUndelivered
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_controller_problem{problem="undelivered_pile_up"}', values: '0x20 1x20' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayCallbacksUndelivered"}', value: 1 }
  - name: JudgeRelayReconcilerFindings
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_reconciler_findings_total{kind="entries"}', values: '0x25 500x20' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayReconcilerFindings"}', value: 1 }
  - name: JudgeRelayAstray
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_reconciler_findings_total{kind="astray"}', values: '0x25 1x20' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayAstray"}', value: 1 }
  - name: JudgeRelaySlotInactive
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_slot_active{slot="s"}', values: '1x20 0x20' }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 19m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelaySlotInactive"}', value: 1 }
  - name: JudgeRelaySlotBehind
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_slot_retained_bytes{slot="s"}', values: '1000000000x20 2000000000x20' }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 19m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelaySlotBehind"}', value: 1 }
  - name: JudgeRelaySlotGrowing
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_slot_growth_bytes_per_second{slot="s"}', values: '1000x20 400000x20' }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 19m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelaySlotGrowing"}', value: 1 }
  - name: JudgeRelaySlotLosingWal
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_slot_wal_status{slot="s", status="lost"}', values: '0x20 1x20' }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 19m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelaySlotLosingWal"}', value: 1 }
  - name: JudgeRelayDeadRows
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_table_dead_rows{table="t"}', values: '2000000x20 4000000x20' }
      - { series: 'judge_relay_table_live_rows{table="t"}', values: '3000000x20 3000000x20' }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 19m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayDeadRows"}', value: 1 }
  - name: JudgeRelayTableGrowing
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_table_bytes{table="t"}', values: '20000000000x20 50000000000x20' }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 19m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayTableGrowing"}', value: 1 }
  - name: JudgeRelayDiskNearlyFull
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_disk_used_ratio', values: '0.8x20 0.9x20' }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 19m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayDiskNearlyFull"}', value: 1 }
  - name: JudgeRelayDiskFilling
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_disk_full_seconds', values: '30000x20 9000x20' }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 19m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayDiskFilling"}', value: 1 }
  - name: JudgeRelayArchiveStalled
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_archive_oldest_seconds', values: '60x20 4000x20' }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 19m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayArchiveStalled"}', value: 1 }
  - name: JudgeRelayOwnStreamFull
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_own_stream_full', values: '0x20 1x20' }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 19m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayOwnStreamFull"}', value: 1 }
  - name: JudgeRelayGroupFillsRedis
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_group_fills_redis{name="events/backend"}', values: '_x20 1x20' }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 19m, exp_samples: [] }
      - expr: count by (alertname, name) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayGroupFillsRedis", name="events/backend"}', value: 1 }
  - name: JudgeRelayEventGap
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_event_gaps_open', values: '0x20 1x20' }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 19m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayEventGap"}', value: 1 }
  - name: JudgeRelayLedgerHole
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_ledger{entry="committed", instance="a"}', values: '100x40' }
      - { series: 'judge_relay_ledger{entry="judged", instance="a"}', values: '90x40' }
      - { series: 'judge_relay_ledger{entry="waiting", instance="a"}', values: '9x40' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayLedgerHole"}', value: 1 }
  - name: JudgeRelayCallbacksNotBelieved
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_callbacks_total{kind="finish", outcome="wrong_tag"}', values: '0x25 2x20' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayCallbacksNotBelieved"}', value: 1 }
  - name: JudgeRelayCallbacksWouldNotArrive
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_callbacks_would_arrive{instance="a"}', values: '-1 1x20 0x20' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayCallbacksWouldNotArrive"}', value: 1 }
  - name: JudgeRelayWebhookFailing
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_webhook_endpoint_state{tenant="t", name="n", state="failing"}', values: '1x40' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayWebhookFailing"}', value: 1 }
  - name: JudgeRelayWebhookDisabled
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_webhook_endpoint_state{tenant="t", name="n", state="disabled"}', values: '1x40' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayWebhookDisabled"}', value: 1 }
  - name: JudgeRelaySandboxImpaired
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_judger_unconfirmed_failures_total{sandbox="a"}', values: '0x25 5x20' }
      - { series: 'judge_relay_judger_unconfirmed_failures_total{sandbox="b"}', values: '0x25 1x20' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelaySandboxImpaired"}', value: 1 }
  - name: JudgeRelayTokenExpiring
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_client_tokens{state="expiring"}', values: '1x40' }
      - { series: 'judge_relay_client_tokens{state="expired"}', values: '0x40' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayTokenExpiring"}', value: 1 }
  - name: JudgeRelayTokenExpired
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_client_tokens{state="expiring"}', values: '1x33 0x6' }
      - { series: 'judge_relay_client_tokens{state="expired"}', values: '0x33 1x6' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayTokenExpired"}', value: 1 }
  - name: a drill's token, a revoked token and unknown tokens raise no alert
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_client_tokens{state="expiring"}', values: '0x20 1x20' }
      - { series: 'judge_relay_client_tokens{state="expired"}', values: '1x30 0x10' }
      - { series: 'judge_relay_token_refusals_total{reason="invalid"}', values: '0+100x40' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples: []
  - name: JudgeRelayWebhookParked
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_webhook_requests_total{outcome="parked"}', values: '0x25 1x20' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayWebhookParked"}', value: 1 }
  - name: JudgeRelayResultsFromNowhere
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_results_total{disposition="unknown"}', values: '0x25 1x20' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayResultsFromNowhere"}', value: 1 }
  - name: JudgeRelayResultsSpilled
    interval: 1m
    input_series:
      - { series: 'judge_relay_actor_up{actor="OutboxPoller", instance="a"}', values: '1x40' }
      - { series: 'judge_relay_stream_length{stream="results"}', values: '0x20 7x20' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="JudgeRelayResultsSpilled"}', value: 1 }

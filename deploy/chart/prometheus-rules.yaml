# Alerts for judge-relay. Add the file to rule_files of Prometheus; for the Prometheus Operator set prometheusRule.enabled in the chart.
# severity: page wakes somebody, ticket waits for the morning. What is read from tables and streams is the same in every replica, so the
# rules take the maximum. Tests: promtool test rules deploy/prometheus-rules.test.yaml
groups:
  - name: judge-relay
    rules:
      - alert: JudgeRelayAbsent
        expr: absent(judge_relay_actor_up)
        for: 2m
        labels: { severity: page }
        annotations:
          summary: No replica of judge-relay reports metrics
          action: >-
            Check whether its pods run and why they exited (exit codes: docs/operating/deployment.md), then whether Prometheus reaches /metrics. Submissions cannot be
            made, and the judge repeats its callbacks for a while only.

      - alert: JudgeRelayCollectorFailed
        expr: judge_relay_collector_up == 0 unless ignoring (cause) judge_relay_start_waiting == 1
        for: 2m
        labels: { severity: page }
        annotations:
          summary: '{{ $labels.instance }} cannot read tables or streams, so most other alerts are blind'
          action: >-
            judge_relay_collector_errors_total says which: "tables" is PostgreSQL, "streams" is Redis. GET /v1/status shows the error. Bring
            the store back; nothing has to be repaired afterwards.

      # A start counts only while all replicas are in one. Every replica exports collector_up.
      - alert: JudgeRelaySubmissionsRefused
        expr: >-
          max by (cause) (judge_relay_submissions_refused) == 1
          or (max by (cause) (judge_relay_start_waiting) == 1
            unless on () (judge_relay_collector_up unless ignoring (cause) judge_relay_start_waiting == 1))
        for: 1m
        labels: { severity: page }
        annotations:
          summary: 'Submissions are refused: {{ $labels.cause }}'
          action: >-
            "judge-relay status" or GET /v1/status has the replicas, the error and what to do. Clients must repeat refused submissions with
            the same keys.

      - alert: JudgeRelayStartWaits
        expr: judge_relay_start_waiting == 1
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: '{{ $labels.instance }} has been {{ $labels.cause }} for half an hour'
          action: >-
            "judge-relay status" names the process that blocks a migration.
            The replica's log has the error of one that fails.

      - alert: JudgeRelayRedisFailing
        expr: max by (cause) (judge_relay_redis_failing) == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: 'Judging and events wait for Redis: {{ $labels.cause }}'
          action: GET /v1/status has the error and what to do. Submissions are still accepted and wait in PostgreSQL.

      - alert: JudgeRelayDataLoss
        expr: max(judge_relay_data_losses_open) > 0
        labels: { severity: page }
        annotations:
          summary: PostgreSQL has lost committed data in a failover or restore
          action: >-
            "judge-relay data-loss show" has the time range. First repeat its problem uploads.
            Have clients repeat their requests of that range with the same keys, then
            acknowledge the loss (docs/operating/data-loss.md).

      - alert: JudgeRelaySeveralPrimaries
        expr: max(judge_relay_several_primaries) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: Several PostgreSQL servers take writes
          action: GET /v1/status names them. Stop the one that should not be the primary, or remove it from DATABASE_URL (docs/operating/data-loss.md).

      - alert: JudgeRelayOriginalOrCopy
        expr: max(judge_relay_awaits_copy_decision) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: Jobs and webhooks wait, because the database may be a copy
          action: Run "judge-relay database original" or "judge-relay database copy" (docs/operating/backups.md).

      - alert: JudgeRelayActorDown
        expr: judge_relay_actor_up == 0
        for: 2m
        labels: { severity: page }
        annotations:
          summary: '{{ $labels.actor }} of {{ $labels.instance }} does not work'
          action: GET /v1/status shows its last error. Most often a store or the judge is unavailable; see docs/operating/failure-modes.md.

      - alert: JudgeRelayActorRestarts
        expr: delta(judge_relay_actor_restarts[15m]) > 2
        labels: { severity: ticket }
        annotations:
          summary: '{{ $labels.actor }} of {{ $labels.instance }} failed and was restarted more than twice in a quarter of an hour'
          action: Its log has the panic or what it hung on. Nothing is lost by a restart. Report the message as a bug.

      - alert: JudgeRelaySubmissionsWait
        expr: max by (destination) (judge_relay_outbox_oldest_seconds{destination=~"judge:.+", destination!="judge:rejudge"}) > 600
        for: 2m
        labels: { severity: page }
        annotations:
          summary: A submission has waited for {{ $value | humanizeDuration }} to be sent to {{ $labels.destination }}
          action: >-
            GET /v1/status: is the lane paused or at its cap, or the judge not available? If none of these, the judge works more slowly than
            submissions come: add workers, or raise JUDGE_RELAY_RESERVE_MIN if they are idle.

      - alert: JudgeRelayEventsWait
        expr: max(judge_relay_outbox_oldest_seconds{destination=~"events|own-events"}) > 120
        for: 2m
        labels: { severity: page }
        annotations:
          summary: Events are not being published
          action: Redis may be unavailable or refuse writes, or a row is in quarantine. See the log of StreamPublisher, or of OwnEventForwarder for own events.

      - alert: JudgeRelayConsumerLag
        expr: max by (kind, tenant, name) (judge_relay_event_consumer_lag_seconds) > 300
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: 'The {{ $labels.kind }} {{ $labels.name }} is {{ $value | humanizeDuration }} behind'
          action: Check that this consumer of events runs, or remove it if it is no longer used. "judge-relay status" says how.

      - alert: JudgeRelayUnreadEventsExpire
        expr: max by (kind, tenant, name) (judge_relay_event_consumer_retention_ratio) > 0.5
        for: 1m
        labels: { severity: page }
        annotations:
          summary: 'Unread events of the {{ $labels.kind }} {{ $labels.name }} have used {{ $value | humanizePercentage }} of their retention'
          action: >-
            At 100 % they are deleted. Repair or remove the consumer. To gain time, raise JUDGE_RELAY_KEEP_EVENTS_DAYS, or
            JUDGE_RELAY_EVENTS_AGE_MS for a group.

      - alert: JudgeRelayGroupFillsRedis
        expr: max by (name) (judge_relay_group_fills_redis) == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: 'Redis is running out of memory because the consumer group {{ $labels.name }} is behind'
          action: >-
            Judging stops when Redis is full. Get the group's consumers to read and acknowledge their events, remove the group with
            XGROUP DESTROY if nobody uses it, or raise maxmemory.

      - alert: JudgeRelayDeadLetters
        expr: max by (cause) (judge_relay_dead_letters_open) > 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: '{{ $value }} dead letters: {{ $labels.cause }}'
          action: >-
            judge-relay dead-letters groups shows an example. Remove the cause, then redrive the group; dismiss those that block no submission.

      - alert: JudgeRelayQuarantine
        expr: max(judge_relay_outbox_quarantined) > 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: '{{ $value }} outbox rows cannot be published as they are; later events of their submissions wait'
          action: judge-relay quarantine list shows why and what each blocks. Repair, redrive or skip them.

      - alert: JudgeRelayLongTransaction
        expr: max by (pid, user, application) (judge_relay_long_transaction_seconds) > 900
        labels: { severity: ticket }
        annotations:
          summary: 'A transaction of role {{ $labels.user }} ({{ $labels.application }}, pid {{ $labels.pid }}) has been open for {{ $value | humanizeDuration }}'
          action: It blocks vacuum, so tables grow and judging slows down. Unless it is a backup, have its owner end it, or use pg_terminate_backend(pid); if the pid is "prepared", use ROLLBACK PREPARED.

      - alert: JudgeRelayBreakerOpen
        expr: max(judge_relay_breaker_open) == 1
        for: 2m
        labels: { severity: page }
        annotations:
          summary: The judge is unreachable or rejects all requests
          action: >-
            judge-relay status and the log of ControllerMonitor name the cause and the fix. Submissions wait and continue automatically.

      - alert: JudgeRelayControllerSilent
        expr: max(judge_relay_controller_silent_seconds) > 180 and sum(max by (state) (judge_relay_attempts_live)) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: Submissions are at the judge, and nothing has come back for {{ $value | humanizeDuration }}
          action: >-
            Either no worker is running, or callbacks do not reach BASE_URL. Look at the judge's workers first, then call BASE_URL from its network.
            Submissions lose no attempt, and continue with the first callback.

      - alert: JudgeRelayJudgeSick
        expr: max(judge_relay_controller_failing_seconds) > 60
        labels: { severity: page }
        annotations:
          summary: The workers have failed on every job for {{ $value | humanizeDuration }}
          action: >-
            The timeline of any waiting submission has the judge's message. Repair workers or test data storage; no submission is parked for this, and
            the first verdict releases them all.

      - alert: JudgeRelayJudgerBroken
        expr: max(judge_relay_controller_problem{problem="judgers_at_fault"}) == 1
        labels: { severity: page }
        annotations:
          summary: Several problems end in system errors; a worker is broken
          action: The history of a waiting submission has the judge's message. Find the worker by its log and stop it. These errors cost no attempt.

      - alert: JudgeRelayCheckerFailing
        expr: max(judge_relay_controller_problem{problem="checker_failing"}) == 1
        labels: { severity: page }
        annotations:
          summary: The checker or interactor of a problem fails
          action: The status of its tenant names the problem. Repair it and rejudge its submissions; otherwise they are parked.

      - alert: JudgeRelayNoJudger
        expr: max(judge_relay_controller_problem{problem="no_judger"}) == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: No worker is connected to the judge, or no sandbox works
          action: Start the workers. With heng-controller and no observer key, this also fires when callbacks do not reach BASE_URL.

      - alert: JudgeRelaySandboxFailing
        expr: max(judge_relay_controller_problem{problem="sandbox_failing"}) == 1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: A sandbox gets no jobs
          action: The status names the sandbox and its fault. Mend that; the judger then uses the sandbox again by itself.

      - alert: JudgeRelayDifferentJudgers
        expr: max(judge_relay_controller_problem{problem="different_judgers"}) == 1
        for: 2m
        labels: { severity: page }
        annotations:
          summary: More than one judger gets jobs
          action: Give each judger an address of its own, and all replicas the same HENG_BASE_URL.

      - alert: JudgeRelayCallbacksBlocked
        expr: max(judge_relay_controller_problem{problem="callbacks_blocked"}) == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: The active judger cannot reach the service
          action: The status quotes the error. On the judger's host, check the way to BASE_URL.

      - alert: JudgeRelayLinkFailing
        expr: max(judge_relay_controller_problem{problem="link_failing"}) == 1 unless max(judge_relay_breaker_open) == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: Jobs, test data or results keep failing on their way to or from the active judger
          action: The status names the step and quotes the error. The submissions go on by themselves after the repair.

      # Other alerts explain a stall before the result. Replicas of 0.8.0 report one without its stage.
      - alert: JudgeRelayJudgingStalled
        expr: >-
          max by (stage) (judge_relay_stage_stalled{stage=~"store|log"}) == 1
          or (max by (stage) (judge_relay_stage_stalled{stage="webhook"}) == 1 unless on () max(judge_relay_awaits_copy_decision) > 0)
          or ((max by (stage) (judge_relay_stage_stalled{stage!~"store|log|webhook"}) == 1
              or max(judge_relay_controller_problem{problem="stalled"}) == 1 unless on () judge_relay_stage_stalled)
            unless on () max(judge_relay_controller_problem{problem=~"no_judger|callbacks_blocked|link_failing|language_missing"}) == 1
            unless on () max(judge_relay_breaker_open) == 1)
        for: 1m
        labels: { severity: page }
        annotations:
          summary: 'Work is due, but makes no progress{{ with $labels.stage }} at the stage {{ . }}{{ end }}'
          action: '"judge-relay status" names the actor, problem or endpoint, its last error, and a session that holds a lock.'

      - alert: JudgeRelayLanguageMissing
        expr: >-
          max(judge_relay_controller_problem{problem=~"language_missing|language_waiting"}) == 1
          unless max(judge_relay_controller_problem{problem="no_judger"}) == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: Submissions wait for a language that works in no sandbox of the active judger
          action: The status names the language. Repair its compiler, or start a judger that has it.

      - alert: JudgeRelayStandbyUnready
        expr: max(judge_relay_controller_problem{problem="standby_unready"}) == 1
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: A standby judger could not replace the active one
          action: The status names the standby and the cause.

      - alert: JudgeRelayStandbyLost
        expr: max(judge_relay_controller_problem{problem="standby_lost"}) == 1
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: No judger stands by any more
          action: Start another judger, or check its log. If the active one fails too, verdicts stop.

      - alert: JudgeRelayCallbacksUndelivered
        expr: max(judge_relay_controller_problem{problem="undelivered_pile_up"}) == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: Results pile up at the judge
          action: Check that the judge reaches BASE_URL, and the callback addresses of its other clients. Jobs that it has lost stay in this count.

      - alert: JudgeRelayReconcilerFindings
        expr: sum by (kind) (increase(judge_relay_reconciler_findings_total{kind!="astray"}[15m])) > 10
        labels: { severity: ticket }
        annotations:
          summary: 'Lost work was found and is due again: {{ $value | humanize }} times {{ $labels.kind }}'
          action: >-
            entries, events, stranded: Redis lost data; check why it restarted or was emptied. overdue: the judge loses jobs, or they take longer than
            the JUDGE_RELAY_DEADLINE_ settings allow.

      - alert: JudgeRelayAstray
        expr: sum(increase(judge_relay_reconciler_findings_total{kind="astray"}[15m])) > 0
        labels: { severity: ticket }
        annotations:
          summary: Orphaned submissions were found and requeued
          action: The service itself never orphans a submission. Check for manual changes to the tables or a restore of PostgreSQL. If there was neither, report it as a bug.

      - alert: JudgeRelayOwnStreamFull
        expr: max(judge_relay_own_stream_full) == 1
        for: 2m
        labels: { severity: page }
        annotations:
          summary: Own events wait because their Redis stream is full
          action: Trim what your consumers have processed, or raise JUDGE_RELAY_OWN_STREAM_BYTES. Set it to 0 if nobody reads the stream.

      - alert: JudgeRelaySlotInactive
        expr: max by (slot) (judge_relay_slot_active) == 0
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: 'Replication slot {{ $labels.slot }} has no reader'
          action: >-
            Start or repair the slot's reader. If nobody needs the slot, remove it with pg_drop_replication_slot(). Set max_slot_wal_keep_size to protect the disk.

      - alert: JudgeRelaySlotBehind
        expr: max by (slot) (judge_relay_slot_retained_bytes) > 2^30
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: 'Replication slot {{ $labels.slot }} retains {{ $value | humanize1024 }}B'
          action: >-
            Start or repair the slot's reader. If nobody needs the slot, remove it with pg_drop_replication_slot(). Set max_slot_wal_keep_size to protect the disk.

      - alert: JudgeRelaySlotGrowing
        expr: max by (slot) (judge_relay_slot_growth_bytes_per_second) > 300000
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: 'The log that slot {{ $labels.slot }} retains grows by {{ $value | humanize1024 }}B/s'
          action: >-
            Start or repair the slot's reader. If nobody needs the slot, remove it with pg_drop_replication_slot(). Set max_slot_wal_keep_size to protect the disk.

      - alert: JudgeRelaySlotLosingWal
        expr: max by (slot, status) (judge_relay_slot_wal_status{status=~"unreserved|lost"}) == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: 'Replication slot {{ $labels.slot }} is {{ $labels.status }}'
          action: >-
            If it is unreserved, let its reader catch up now or raise max_slot_wal_keep_size. If it is lost, drop it and set its reader up again (docs/guides/cdc.md).

      - alert: JudgeRelayDeadRows
        expr: max by (table) (judge_relay_table_dead_rows > 1e6 > judge_relay_table_live_rows)
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: 'Most rows of {{ $labels.table }} are dead'
          action: >-
            Look for an old transaction or a replication slot that holds vacuum back, and check that autovacuum runs.

      - alert: JudgeRelayTableGrowing
        expr: max by (table) (judge_relay_table_bytes > 10 * 2^30 > 2 * min_over_time(judge_relay_table_bytes[1d]))
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: 'Table {{ $labels.table }} has doubled within a day'
          action: >-
            Check for a runaway publisher, for dead rows, and that RetentionSweeper works.

      - alert: JudgeRelayDiskNearlyFull
        expr: max(judge_relay_disk_used_ratio) > 0.85
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: 'The disk of PostgreSQL is {{ $value | humanizePercentage }} full'
          action: >-
            Enlarge the disk, drop unused replication slots, or shorten the retention. The metrics table_bytes and slot_retained_bytes show what takes the space.

      - alert: JudgeRelayDiskFilling
        expr: min(judge_relay_disk_full_seconds) < 6 * 3600
        for: 10m
        labels: { severity: page }
        annotations:
          summary: 'The disk of PostgreSQL will be full in {{ $value | humanizeDuration }}'
          action: >-
            Enlarge the disk, drop unused replication slots, or shorten the retention. The metrics table_bytes and slot_retained_bytes show what takes the space.

      - alert: JudgeRelayArchiveStalled
        expr: max(judge_relay_archive_oldest_seconds) > 3600
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: 'Expired rows are not being archived'
          action: >-
            Check that a replica has JUDGE_RELAY_ARCHIVE_DIRECTORY and can write there. To turn the archive off, run judge-relay archive stop.

      - alert: JudgeRelayLedgerHole
        expr: >-
          judge_relay_ledger{entry="committed"}
          - ignoring (entry) sum without (entry) (judge_relay_ledger{entry!="committed"}) != 0
        for: 10m
        labels: { severity: page }
        annotations:
          summary: '{{ $value }} committed submissions are unaccounted for: not waiting, not at the judge, not finished'
          action: >-
            The Reconciler scans all submissions and requeues orphaned ones; on large tables that takes a while. If the number stays, rows
            were deleted manually or lost with a failover of PostgreSQL: compare with the judge's own records, and submit again with the same keys.

      - alert: JudgeRelayCallbacksNotBelieved
        expr: sum by (outcome) (increase(judge_relay_callbacks_total{outcome=~"unknown_key|wrong_tag"}[10m])) > 0
        labels: { severity: ticket }
        annotations:
          summary: 'Callbacks were refused: {{ $labels.outcome }}'
          action: >-
            unknown_key: a key was removed from JUDGE_RELAY_CALLBACK_KEYS too early, or replicas have different ones; put it back. wrong_tag: somebody
            else calls this address.

      - alert: JudgeRelayCallbacksWouldNotArrive
        expr: judge_relay_callbacks_would_arrive == 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: '{{ $labels.instance }} does not reach its own callback endpoint through BASE_URL'
          action: >-
            GET /v1/status says what answers there instead. If verdicts still arrive, only this pod cannot reach BASE_URL; otherwise no verdict will
            come until BASE_URL leads to the service.

      - alert: JudgeRelayTokenExpiring
        expr: max(judge_relay_client_tokens{state="expiring"}) > 0
        # A drill uses a short-lived token, and revokes it at its end.
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: A client's token that is in use expires within 14 days
          action: Extend or replace it. "judge-relay status" names the token and has the commands.

      - alert: JudgeRelayTokenExpired
        expr: max(judge_relay_client_tokens{state="expired"}) > 0
        labels: { severity: page }
        annotations:
          summary: A client's requests are refused because its token has expired
          action: Extend or replace it, or revoke it if it is no longer needed. "judge-relay status" names the token and has the commands.

      - alert: JudgeRelayWebhookFailing
        expr: max by (tenant, name) (judge_relay_webhook_endpoint_state{state="failing"}) > 0
        for: 5m
        labels: { severity: page }
        annotations:
          summary: 'Webhook endpoint {{ $labels.name }} of {{ $labels.tenant }} accepts no events'
          action: Run "judge-relay status" for the command that shows the error. Sending continues by itself once the receiver works.

      - alert: JudgeRelayWebhookDisabled
        expr: max by (tenant, name) (judge_relay_webhook_endpoint_state{state="disabled"}) > 0
        labels: { severity: page }
        annotations:
          summary: 'Webhook endpoint {{ $labels.name }} of {{ $labels.tenant }} was disabled'
          action: Repair the receiver and enable the endpoint before its events expire, or delete it. "judge-relay status" has the command.

      - alert: JudgeRelaySandboxImpaired
        expr: sum by (sandbox) (increase(judge_relay_judger_unconfirmed_failures_total[15m])) > 3
        labels: { severity: ticket }
        annotations:
          summary: Programs fail in the sandbox {{ $labels.sandbox }} through no fault of their own
          action: These failures gave no verdicts. The judger's log names their kind. Check the load, the memory and the file store of that host.

      - alert: JudgeRelayWebhookParked
        expr: sum(increase(judge_relay_webhook_requests_total{outcome="parked"}[1h])) > 0
        labels: { severity: ticket }
        annotations:
          summary: A webhook receiver keeps rejecting some events
          action: The log names the endpoint and its tenant. Repair the receiver, then run "judge-relay webhooks repeat NAME --tenant TENANT --state parked".

      - alert: JudgeRelayResultsFromNowhere
        expr: sum by (disposition) (increase(judge_relay_results_total{disposition=~"future|unknown"}[15m])) > 0
        labels: { severity: page }
        annotations:
          summary: Results came for submissions or generations that PostgreSQL does not know
          action: >-
            PostgreSQL has probably failed over and lost its last seconds. The results are kept in the table "results". Let your site submit again what it
            misses, with the same keys; rejudge what has a "future" result.

      - alert: JudgeRelayResultsSpilled
        expr: max(judge_relay_stream_length{stream="results"}) > 0
        for: 5m
        labels: { severity: page }
        annotations:
          summary: '{{ $value }} verdicts wait in Redis to be applied'
          action: PostgreSQL does not take writes. Until it does, do not restart or empty Redis.

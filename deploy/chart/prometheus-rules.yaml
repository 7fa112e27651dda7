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
          summary: No judge-relay replica is reporting metrics
          action: >-
            Check whether the pods are running and, if not, why they exited (see the exit codes in
            docs/operating/deployment.md). Then check that Prometheus can reach /metrics. While the service is down,
            nobody can submit, and the judge only retries its callbacks for a limited time.

      - alert: JudgeRelayCollectorFailed
        expr: judge_relay_collector_up == 0 unless ignoring (cause) judge_relay_start_waiting == 1
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} can't read the tables or streams, so most other alerts can't fire"
          action: >-
            Check judge_relay_collector_errors_total to see which store is affected: "tables" means PostgreSQL, and
            "streams" means Redis. GET /v1/status shows the error. Once you've brought the store back, there's nothing
            else to repair.

      # A start counts only while all replicas are in one. Every replica exports collector_up.
      - alert: JudgeRelaySubmissionsRefused
        expr: >-
          max by (cause) (judge_relay_submissions_refused) == 1
          or (max by (cause) (judge_relay_start_waiting) == 1
            unless on () (judge_relay_collector_up unless ignoring (cause) judge_relay_start_waiting == 1))
        for: 1m
        labels: { severity: page }
        annotations:
          summary: 'Submissions are being rejected: {{ $labels.cause }}'
          action: >-
            Run "judge-relay status" or call GET /v1/status to see the affected replicas, the error and what to do.
            Clients must resend rejected submissions with the same idempotency keys.

      - alert: JudgeRelayStartWaits
        expr: judge_relay_start_waiting == 1
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: '{{ $labels.instance }} has been {{ $labels.cause }} for half an hour'
          action: >-
            Run "judge-relay status" to see which process is blocking a migration. If a migration is failing, you'll
            find the error in the replica's log.

      - alert: JudgeRelayRedisFailing
        expr: max by (cause) (judge_relay_redis_failing) == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: 'Judging and events are waiting for Redis: {{ $labels.cause }}'
          action: >-
            GET /v1/status shows the error and what to do. Submissions are still accepted, and they wait in PostgreSQL.

      - alert: JudgeRelayDataLoss
        expr: max(judge_relay_data_losses_open) > 0
        labels: { severity: page }
        annotations:
          summary: PostgreSQL has lost committed data in a failover or restore
          action: >-
            Run "judge-relay data-loss show" to see which period was lost. First, redo any problem uploads from that
            period. Then have clients resend their requests from that period with the same idempotency keys, and
            acknowledge the loss (see docs/operating/data-loss.md).

      - alert: JudgeRelaySeveralPrimaries
        expr: max(judge_relay_several_primaries) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: Several PostgreSQL servers are accepting writes
          action: >-
            GET /v1/status lists the servers. Stop the one that shouldn't be the primary, or remove it from DATABASE_URL
            (see docs/operating/data-loss.md).

      - alert: JudgeRelayOriginalOrCopy
        expr: max(judge_relay_awaits_copy_decision) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: Jobs and webhooks are paused because the database may be a copy
          action: >-
            If this is the real database, run "judge-relay database original". If it's a copy, run "judge-relay database
            copy" (see docs/operating/backups.md).

      - alert: JudgeRelayActorDown
        expr: judge_relay_actor_up == 0
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.actor }} on {{ $labels.instance }} isn't working"
          action: >-
            GET /v1/status shows the actor's last error. The usual cause is that a store or the judge is unavailable
            (see docs/operating/failure-modes.md).

      - alert: JudgeRelayActorRestarts
        expr: delta(judge_relay_actor_restarts[15m]) > 2
        labels: { severity: ticket }
        annotations:
          summary: '{{ $labels.actor }} on {{ $labels.instance }} failed and was restarted more than twice in 15 minutes'
          action: >-
            Check the log for the panic message or for what the actor was stuck on, and report it as a bug. Nothing is
            lost when an actor restarts.

      - alert: JudgeRelaySubmissionsWait
        expr: max by (destination) (judge_relay_outbox_oldest_seconds{destination=~"judge:.+", destination!="judge:rejudge"}) > 600
        for: 2m
        labels: { severity: page }
        annotations:
          summary: 'A submission has been waiting {{ $value | humanizeDuration }} to be sent to {{ $labels.destination }}'
          action: >-
            Check GET /v1/status to see whether the lane is paused or at its cap, or whether the judge is unavailable.
            If not, submissions are arriving faster than the judge can handle them. Add workers, or raise
            JUDGE_RELAY_RESERVE_MIN if the workers are idle.

      - alert: JudgeRelayEventsWait
        expr: max(judge_relay_outbox_oldest_seconds{destination=~"events|own-events"}) > 120
        for: 2m
        labels: { severity: page }
        annotations:
          summary: Events aren't being published
          action: >-
            Redis may be unavailable or rejecting writes, a consumer group may have used up the room for events, or a
            row may be in quarantine. Run "judge-relay status", and check the log for StreamPublisher or, if own events
            are affected, for OwnEventForwarder.

      - alert: JudgeRelayConsumerLag
        expr: max by (kind, tenant, name) (judge_relay_event_consumer_lag_seconds) > 300
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: 'The {{ $labels.kind }} {{ $labels.name }} is {{ $value | humanizeDuration }} behind'
          action: >-
            Check that this event consumer is running, or remove it if it's no longer used. "judge-relay status" tells
            you how.

      - alert: JudgeRelayUnreadEventsExpire
        expr: max by (kind, tenant, name) (judge_relay_event_consumer_retention_ratio) > 0.5
        for: 1m
        labels: { severity: page }
        annotations:
          summary: 'Unread events for the {{ $labels.kind }} {{ $labels.name }} are {{ $value | humanizePercentage }} through their retention period'
          action: >-
            The events will be deleted at 100%. Repair or remove the consumer. To buy time, raise
            JUDGE_RELAY_KEEP_EVENTS_DAYS, or JUDGE_RELAY_EVENTS_AGE_MS if it's a consumer group.

      - alert: JudgeRelayGroupFillsRedis
        expr: max by (name) (judge_relay_group_fills_redis) == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: 'Redis has no room for more events because the consumer group {{ $labels.name }} is behind'
          action: >-
            The stream's new events are waiting in PostgreSQL. Get the group's consumers to read and acknowledge their
            events, remove the group with XGROUP DESTROY if nobody uses it, or raise maxmemory.

      - alert: JudgeRelayEventGap
        expr: max(judge_relay_event_gaps_open) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: The consumers of a Redis stream are missing events
          action: >-
            Redis lost events that can't be resent, or own events expired before they reached their stream.
            "judge-relay status" shows the period and how to send its events.

      - alert: JudgeRelayDeadLetters
        expr: max by (cause) (judge_relay_dead_letters_open) > 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: '{{ $value }} dead letters: {{ $labels.cause }}'
          action: >-
            Run "judge-relay dead-letters groups" to see an example. Fix the cause, then redrive the group. Dismiss any
            dead letters that aren't blocking a submission.

      - alert: JudgeRelayQuarantine
        expr: max(judge_relay_outbox_quarantined) > 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $value }} outbox rows can't be published as they are, and they're holding up later events for their submissions"
          action: >-
            Run "judge-relay quarantine list" to see why each row is there and what it's blocking. Then repair, redrive
            or skip the rows.

      - alert: JudgeRelayLongTransaction
        expr: max by (pid, user, application) (judge_relay_long_transaction_seconds) > 900
        labels: { severity: ticket }
        annotations:
          summary: 'A transaction of role {{ $labels.user }} ({{ $labels.application }}, pid {{ $labels.pid }}) has been open for {{ $value | humanizeDuration }}'
          action: >-
            The transaction is blocking vacuum, so tables grow and judging slows down. Unless it's a backup, ask its
            owner to end it or use pg_terminate_backend(pid). If the pid is "prepared", use ROLLBACK PREPARED.

      - alert: JudgeRelayBreakerOpen
        expr: max(judge_relay_breaker_open) == 1
        for: 2m
        labels: { severity: page }
        annotations:
          summary: The judge is unreachable or is rejecting all requests
          action: >-
            Run "judge-relay status" or check the log for ControllerMonitor to see the cause and the fix. Submissions
            wait, and judging resumes automatically.

      - alert: JudgeRelayControllerSilent
        expr: max(judge_relay_controller_silent_seconds) > 180 and sum(max by (state) (judge_relay_attempts_live)) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: 'Submissions are at the judge, but nothing has come back for {{ $value | humanizeDuration }}'
          action: >-
            Either no workers are running or callbacks aren't reaching BASE_URL. Check the judge's workers first, then
            try to reach BASE_URL from the judge's network. Submissions wait without using up any attempts, and judging
            resumes with the first callback.

      - alert: JudgeRelayJudgeSick
        expr: max(judge_relay_controller_failing_seconds) > 60
        labels: { severity: page }
        annotations:
          summary: The workers have failed on every job for {{ $value | humanizeDuration }}
          action: >-
            You can find the judge's message in the history of any waiting submission. Repair the workers or the test
            data storage. These failures don't park any submissions, and the first verdict releases all of them.

      - alert: JudgeRelayJudgerBroken
        expr: max(judge_relay_controller_problem{problem="judgers_at_fault"}) == 1
        labels: { severity: page }
        annotations:
          summary: 'A worker is broken: submissions to several problems are ending in system errors'
          action: >-
            You can find the judge's message in the history of a waiting submission. Check the workers' logs to find the
            broken one, and stop it. These errors don't count as attempts.

      - alert: JudgeRelayCheckerFailing
        expr: max(judge_relay_controller_problem{problem="checker_failing"}) == 1
        labels: { severity: page }
        annotations:
          summary: A problem's checker or interactor is failing
          action: >-
            The tenant's status shows which problem is affected. Fix it and rejudge its submissions, or they'll be
            parked.

      - alert: JudgeRelayNoJudger
        expr: max(judge_relay_controller_problem{problem="no_judger"}) == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: No workers are connected to the judge, or no sandbox is working
          action: >-
            Start the workers. If you use heng-controller without an observer key, this alert also fires when callbacks
            aren't reaching BASE_URL.

      - alert: JudgeRelaySandboxFailing
        expr: max(judge_relay_controller_problem{problem="sandbox_failing"}) == 1
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: A sandbox isn't getting any jobs
          action: >-
            The status shows the sandbox and its error. Once you fix the error, the judger automatically starts using
            the sandbox again.

      - alert: JudgeRelayDifferentJudgers
        expr: max(judge_relay_controller_problem{problem="different_judgers"}) == 1
        for: 2m
        labels: { severity: page }
        annotations:
          summary: More than one judger is receiving jobs
          action: >-
            Give each judger its own address, and set the same HENG_BASE_URL on all replicas.

      - alert: JudgeRelayCallbacksBlocked
        expr: max(judge_relay_controller_problem{problem="callbacks_blocked"}) == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: The active judger can't reach the service
          action: >-
            The status shows the error. Check that BASE_URL is reachable from the judger's host.

      - alert: JudgeRelayLinkFailing
        expr: max(judge_relay_controller_problem{problem="link_failing"}) == 1 unless max(judge_relay_breaker_open) == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: Jobs, test data or results keep failing on their way to or from the active judger
          action: >-
            The status shows the failing step and its error. Once you've fixed it, judging resumes automatically.

      # Other alerts explain a stall before the result.
      - alert: JudgeRelayJudgingStalled
        expr: >-
          max by (stage) (judge_relay_stage_stalled{stage=~"store|log"}) == 1
          or (max by (stage) (judge_relay_stage_stalled{stage="webhook"}) == 1 unless on () max(judge_relay_awaits_copy_decision) > 0)
          or (max by (stage) (judge_relay_stage_stalled{stage!~"store|log|webhook"}) == 1
            unless on () max(judge_relay_controller_problem{problem=~"no_judger|callbacks_blocked|link_failing|language_missing"}) == 1
            unless on () max(judge_relay_breaker_open) == 1)
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "Work is due but isn't making progress{{ with $labels.stage }} at the {{ . }} stage{{ end }}"
          action: >-
            Run "judge-relay status" to see the affected actor, problem or endpoint, its last error, and any session
            that's holding a lock.

      - alert: JudgeRelayLanguageMissing
        expr: >-
          max(judge_relay_controller_problem{problem=~"language_missing|language_waiting"}) == 1
          unless max(judge_relay_controller_problem{problem="no_judger"}) == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: Submissions are waiting for a language that doesn't work in any of the active judger's sandboxes
          action: >-
            The status shows which language is missing. Repair its compiler, or start a judger that supports it.

      - alert: JudgeRelayStandbyUnready
        expr: max(judge_relay_controller_problem{problem="standby_unready"}) == 1
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: A standby judger wouldn't be able to replace the active one
          action: >-
            The status shows which standby is affected and why.

      - alert: JudgeRelayStandbyLost
        expr: max(judge_relay_controller_problem{problem="standby_lost"}) == 1
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: There's no longer a standby judger
          action: >-
            Start another judger or check the standby's log. If the active judger fails too, judging will stop.

      - alert: JudgeRelayCallbacksUndelivered
        expr: max(judge_relay_controller_problem{problem="undelivered_pile_up"}) == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: Results are piling up at the judge
          action: >-
            Check that the judge can reach BASE_URL and the callback URLs of its other clients. This count also includes
            jobs that the judge has lost.

      - alert: JudgeRelayReconcilerFindings
        expr: sum by (kind) (increase(judge_relay_reconciler_findings_total{kind!="astray"}[15m])) > 10
        labels: { severity: ticket }
        annotations:
          summary: 'Lost work was found and requeued {{ $value | humanize }} times (kind: {{ $labels.kind }})'
          action: >-
            If the kind is "entries", "events" or "stranded", Redis has lost data, so check why it restarted or was
            emptied. If it's "overdue", the judge is losing jobs, or they're taking longer than the
            JUDGE_RELAY_DEADLINE_ settings allow.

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
          summary: Own events are waiting because their Redis stream is full
          action: >-
            Trim the entries that your consumers have processed, or raise JUDGE_RELAY_OWN_STREAM_BYTES. Set it to 0 if
            nobody reads the stream.

      - alert: JudgeRelaySlotInactive
        expr: max by (slot) (judge_relay_slot_active) == 0
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: 'Replication slot {{ $labels.slot }} has no reader'
          action: >-
            Start or repair the slot's reader. If nobody needs the slot, remove it with pg_drop_replication_slot(). To
            protect the disk, set max_slot_wal_keep_size.

      - alert: JudgeRelaySlotBehind
        expr: max by (slot) (judge_relay_slot_retained_bytes) > 2^30
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: 'Replication slot {{ $labels.slot }} is retaining {{ $value | humanize1024 }}B'
          action: >-
            Start or repair the slot's reader. If nobody needs the slot, remove it with pg_drop_replication_slot(). To
            protect the disk, set max_slot_wal_keep_size.

      - alert: JudgeRelaySlotGrowing
        expr: max by (slot) (judge_relay_slot_growth_bytes_per_second) > 300000
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: 'The log retained by slot {{ $labels.slot }} is growing by {{ $value | humanize1024 }}B/s'
          action: >-
            Start or repair the slot's reader. If nobody needs the slot, remove it with pg_drop_replication_slot(). To
            protect the disk, set max_slot_wal_keep_size.

      - alert: JudgeRelaySlotLosingWal
        expr: max by (slot, status) (judge_relay_slot_wal_status{status=~"unreserved|lost"}) == 1
        for: 1m
        labels: { severity: page }
        annotations:
          summary: 'Replication slot {{ $labels.slot }} is {{ $labels.status }}'
          action: >-
            If the slot is unreserved, get its reader to catch up now or raise max_slot_wal_keep_size. If it's lost,
            drop it and set up its reader from scratch (see docs/guides/cdc.md).

      - alert: JudgeRelayDeadRows
        expr: max by (table) (judge_relay_table_dead_rows > 1e6 > judge_relay_table_live_rows)
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: 'Most of the rows in {{ $labels.table }} are dead'
          action: >-
            Look for an old transaction or a replication slot that's blocking vacuum, and check that autovacuum is
            running.

      - alert: JudgeRelayTableGrowing
        expr: max by (table) (judge_relay_table_bytes > 10 * 2^30 > 2 * min_over_time(judge_relay_table_bytes[1d]))
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: 'Table {{ $labels.table }} has doubled within a day'
          action: >-
            Look for a runaway publisher or dead rows, and check that RetentionSweeper is working.

      - alert: JudgeRelayDiskNearlyFull
        expr: max(judge_relay_disk_used_ratio) > 0.85
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "PostgreSQL's disk is {{ $value | humanizePercentage }} full"
          action: >-
            Enlarge the disk, drop unused replication slots, or shorten the retention periods. The table_bytes and
            slot_retained_bytes metrics show what's taking up the space.

      - alert: JudgeRelayDiskFilling
        expr: min(judge_relay_disk_full_seconds) < 6 * 3600
        for: 10m
        labels: { severity: page }
        annotations:
          summary: "PostgreSQL's disk will be full in {{ $value | humanizeDuration }}"
          action: >-
            Enlarge the disk, drop unused replication slots, or shorten the retention periods. The table_bytes and
            slot_retained_bytes metrics show what's taking up the space.

      - alert: JudgeRelayArchiveStalled
        expr: max(judge_relay_archive_oldest_seconds) > 3600
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: Expired rows aren't being archived
          action: >-
            Check that JUDGE_RELAY_ARCHIVE_DIRECTORY is set on a replica and that the replica can write to it. To turn
            off archiving, run "judge-relay archive stop".

      - alert: JudgeRelayLedgerHole
        expr: >-
          judge_relay_ledger{entry="committed"}
          - ignoring (entry) sum without (entry) (judge_relay_ledger{entry!="committed"}) != 0
        for: 10m
        labels: { severity: page }
        annotations:
          summary: "{{ $value }} committed submissions are unaccounted for: they aren't waiting, at the judge or finished"
          action: >-
            The Reconciler scans all submissions and requeues orphaned ones, which takes a while on large tables. If the
            number doesn't go down, rows were deleted manually or lost in a PostgreSQL failover. Compare them with the
            judge's own records, and resubmit them with the same idempotency keys.

      - alert: JudgeRelayCallbacksNotBelieved
        expr: sum by (outcome) (increase(judge_relay_callbacks_total{outcome=~"unknown_key|wrong_tag"}[10m])) > 0
        labels: { severity: ticket }
        annotations:
          summary: 'Callbacks were rejected: {{ $labels.outcome }}'
          action: >-
            For "unknown_key", either a key was removed from JUDGE_RELAY_CALLBACK_KEYS too early or the replicas have
            different keys, so put the missing key back. For "wrong_tag", someone else is calling this address.

      - alert: JudgeRelayCallbacksWouldNotArrive
        expr: judge_relay_callbacks_would_arrive == 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} can't reach its own callback endpoint through BASE_URL"
          action: >-
            GET /v1/status shows what's responding there instead. If verdicts are still arriving, it's only this pod
            that can't reach BASE_URL. Otherwise, no verdicts will arrive until BASE_URL points to the service.

      - alert: JudgeRelayTokenExpiring
        expr: max(judge_relay_client_tokens{state="expiring"}) > 0
        # A drill uses a short-lived token, and revokes it at its end.
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: A client token that's in use expires within 14 days
          action: >-
            Extend or replace the token. Run "judge-relay status" to see which token it is and which commands to use.

      - alert: JudgeRelayTokenExpired
        expr: max(judge_relay_client_tokens{state="expired"}) > 0
        labels: { severity: page }
        annotations:
          summary: A client's requests are being rejected because its token has expired
          action: >-
            Extend or replace the token, or revoke it if it's no longer needed. Run "judge-relay status" to see which
            token it is and which commands to use.

      - alert: JudgeRelayWebhookFailing
        expr: max by (tenant, name) (judge_relay_webhook_endpoint_state{state="failing"}) > 0
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "Webhook endpoint {{ $labels.name }} of tenant {{ $labels.tenant }} isn't accepting events"
          action: >-
            Run "judge-relay status" for the command that shows the error. Deliveries resume automatically once the
            receiver is working.

      - alert: JudgeRelayWebhookDisabled
        expr: max by (tenant, name) (judge_relay_webhook_endpoint_state{state="disabled"}) > 0
        labels: { severity: page }
        annotations:
          summary: 'Webhook endpoint {{ $labels.name }} of tenant {{ $labels.tenant }} was disabled'
          action: >-
            Fix the receiver and enable the endpoint before its events expire, or delete the endpoint. "judge-relay
            status" shows the command.

      - alert: JudgeRelaySandboxImpaired
        expr: sum by (sandbox) (increase(judge_relay_judger_unconfirmed_failures_total[15m])) > 3
        labels: { severity: ticket }
        annotations:
          summary: 'Programs are failing in sandbox {{ $labels.sandbox }} through no fault of their own'
          action: >-
            These failures didn't produce any verdicts. The judger's log shows what kind they were. Check that host's
            load, memory and file store.

      - alert: JudgeRelayWebhookParked
        expr: sum(increase(judge_relay_webhook_requests_total{outcome="parked"}[1h])) > 0
        labels: { severity: ticket }
        annotations:
          summary: A webhook receiver keeps rejecting some events
          action: >-
            The log shows the endpoint and its tenant. Fix the receiver. Parked deliveries are retried about once an
            hour until they're accepted or you run "judge-relay webhooks discard".

      - alert: JudgeRelayResultsFromNowhere
        expr: sum by (disposition) (increase(judge_relay_results_total{disposition=~"future|unknown"}[15m])) > 0
        labels: { severity: page }
        annotations:
          summary: Results arrived for submissions or generations that PostgreSQL doesn't know about
          action: >-
            PostgreSQL has probably failed over and lost its last few seconds of writes. The results are kept in the
            "results" table. Have your site resend any missing submissions with the same idempotency keys, and rejudge
            those that have a "future" result.

      - alert: JudgeRelayResultsSpilled
        expr: max(judge_relay_stream_length{stream="results"}) > 0
        for: 5m
        labels: { severity: page }
        annotations:
          summary: '{{ $value }} verdicts are waiting in Redis to be applied'
          action: >-
            PostgreSQL isn't accepting writes. Until it does, don't restart or empty Redis.

//! The English text and advice of each notice, for the API, the command line and the dashboard.

use super::{NoticeCode, StatusText as T};

impl NoticeCode {
    /// The text and the advice. The text of a store's fault is only the cause, which follows its effect.
    pub const fn english(self) -> [&'static str; 2] {
        use NoticeCode::*;
        match self {
            OutdatedServer => [
                "the only writable PostgreSQL server is older than one that was used before",
                "Stop it and bring back the newer server. If that one is gone for good, run `judge-relay data-loss \
                 accept-server`; what only the newer one has is then lost.",
            ],
            PostgresReadOnly => [
                "PostgreSQL is read-only",
                "Promote a standby, or point DATABASE_URL at the primary. Managed servers also become read-only when \
                 their disk is full.",
            ],
            PostgresNoStandby => [
                "commits wait for a synchronous standby of PostgreSQL",
                "Start a standby, or change synchronous_standby_names.",
            ],
            PostgresDiskFull => {
                ["the disk of PostgreSQL is full", "Enlarge the disk, and look for unused replication slots."]
            }
            PostgresConnections => [
                "PostgreSQL or its pooler gives no more connections",
                "Close connections of other clients, or raise max_connections or the connection limit of the role. \
                 Behind a pooler, raise its pool size, and check that it reaches PostgreSQL.",
            ],
            PostgresDenied => [
                "PostgreSQL denies access, or the TLS handshake fails",
                "Check the user, password and TLS settings in DATABASE_URL, and the privileges of that role.",
            ],
            PostgresUnreachable => [
                "PostgreSQL is unreachable",
                "Check the server, the network and DATABASE_URL. Results wait in Redis or at the judge.",
            ],
            PostgresRestarting => [
                "PostgreSQL is starting, shutting down or closing connections",
                "This usually takes seconds, though recovering from a crash can take minutes. If it lasts, read \
                 PostgreSQL's log.",
            ],
            PostgresSlow => [
                "PostgreSQL does not answer in time",
                "Check whether the server hangs or is overloaded, and look for locks in pg_stat_activity.",
            ],
            PostgresError => [
                "PostgreSQL reports an error",
                "`judge-relay status` and the log show the error. If it concerns a table, run `judge-relay check`, \
                 and look for triggers or constraints that someone added.",
            ],
            RowsMissing => [
                "A table that the service needs has been emptied",
                "`judge-relay status` and `judge-relay check` name the tables and the fix.",
            ],
            Overloaded => [
                T::CauseOverloaded.english(),
                "It accepts as many as it can write, and clients repeat the others. The log names the limit. Find the \
                 client that sends too much, or give PostgreSQL more processor time or a faster disk. More replicas \
                 help only if PostgreSQL has time to spare.",
            ],
            ReadsOverloaded => [
                T::CauseOverloaded.english(),
                "The log names the limit, which doesn't apply to submissions or verdicts. Let clients wait for verdicts \
                 instead of polling, raise JUDGE_RELAY_DATABASE_CONNECTIONS or the named limit, or add replicas.",
            ],
            Internal => ["the service has an internal error", "The log of that replica has the error."],
            RedisFull => [
                "Redis is full",
                "Raise maxmemory, or remove other applications' data. If this only happens under heavy load, lower \
                 JUDGE_RELAY_DEDUP_TTL_MS. The service trims its events once every consumer group has acknowledged \
                 them. Queued work waits in PostgreSQL.",
            ],
            RedisReadOnly => [
                "Redis takes no writes",
                "Check that it is the master, has enough replicas and can write to its disk, and that its ACL allows \
                 the service's commands. Queued work waits in PostgreSQL.",
            ],
            RedisUnreachable => [
                "Redis is unreachable",
                "Check the server, the network and REDIS_URL. Queued work waits in PostgreSQL.",
            ],
            RedisError => [
                "Redis rejects the connection or reports an error",
                "`judge-relay status` and the log show the error. Queued work waits in PostgreSQL.",
            ],
            DnsFailing => [
                "DNS is slow or fails for the host of PostgreSQL or Redis",
                "Check the host names, and each name server in /etc/resolv.conf. A dead name server delays every new \
                 connection.",
            ],
            DataLoss => [
                "PostgreSQL has lost what was written from {} to {}; {}",
                "First repeat the problem uploads of that time. Then clients must repeat their requests with the same \
                 keys. {} lists missing submissions; the list may be incomplete. Then run {}.",
            ],
            SeveralPrimaries => [
                "Several PostgreSQL servers take writes: {}",
                "Stop the one that should not be the primary, or remove it from DATABASE_URL. During its first \
                 minute, the service moves to a promoted standby as soon as one replica cannot reach the server in \
                 use; what only that server has is then lost.",
            ],
            ServerBarred => [
                "PostgreSQL servers that are barred as stale copies: {}",
                "They took writes beside the primary for over a minute, so no failover leads there. Make them \
                 standbys again. If the primary is gone for good, run {}; what \
                 only the primary has is then lost.",
            ],
            OriginalOrCopy => [
                "Jobs and webhooks wait on {}: BASE_URL and all callback keys are new to this database, so it may be \
                 a copy",
                "If it is the real database, run `judge-relay database original`. If it is a copy, run `judge-relay \
                 database copy`, which disables its webhook endpoints and cancels its open submissions.",
            ],
            DatabaseRights => [
                "The database role {} may submit, change the service's tables or read its secrets",
                "A restore without grants or default privileges cause this. Grant enqueue() and publish() to the \
                 roles that need them, then run these commands as the owner of the tables.",
            ],
            NewerPostgres => [
                "A newer PostgreSQL is installed, but the data still needs the old one",
                "Keep the old version installed until you have moved the data (docs/operating/upgrading.md).",
            ],
            SlotLosingWal => [
                "Replication slot {} is too far behind; its wal_status is {}",
                "If it is unreserved, let its reader catch up now or raise max_slot_wal_keep_size. If it is lost, \
                 drop it and set its reader up again (docs/guides/cdc.md).",
            ],
            SlotInactive => ["Replication slot {} has no reader and retains {} MiB", T::SlotAdvice.english()],
            SlotBehind => ["Replication slot {} retains {} MiB and grows by {} MiB per hour", T::SlotAdvice.english()],
            DeadRows => [
                "Table {} has {} dead rows",
                "Look for an old transaction or a replication slot that holds vacuum back, and check that autovacuum \
                 runs.",
            ],
            DiskFilling => ["PostgreSQL's disk will be full in about {}", T::DiskAdvice.english()],
            DiskNearlyFull => {
                ["PostgreSQL's disk is nearly full: about {} of {} MiB are in use", T::DiskAdvice.english()]
            }
            ArchiveStalled => [
                "Expired rows have waited {} for the archive",
                "Check that a replica has JUDGE_RELAY_ARCHIVE_DIRECTORY and can write there. To turn the archive off, \
                 run `judge-relay archive stop`.",
            ],
            Starting => [
                "the replica is starting",
                "This usually takes seconds. If it lasts, its log and its /readyz say what it waits for.",
            ],
            Migrating => [
                "the database does not have all migrations yet",
                "The replica's log says whether a migration runs, waits or fails. With JUDGE_RELAY_MIGRATE=false, run \
                 `judge-relay migrate`.",
            ],
            MigrationWaiting => [
                "The migration {} waits for another transaction",
                "It continues when that transaction ends; running replicas keep working meanwhile. Let a backup \
                 finish, or end the process with pg_terminate_backend().",
            ],
            NoReplica => [
                "No process of the service runs",
                "Submissions are refused and callbacks are not answered; the judge sends these again. Start the \
                 service. If it runs, it cannot write to this database: its /v1/status says why.",
            ],
            OlderReplica => [
                "A replica on {} is older than 0.10.0, and must not run beside this version",
                "New replicas do not become ready while it runs. Stop or upgrade it. Then redrive the parked \
                 submissions, and rejudge those that were judged while it ran.",
            ],
            ReplicaBlocked => [
                "The judge accepts no jobs from {}: {}",
                "Compare the settings and the network of this replica with those of the others.",
            ],
            ActorFailing => ["{} on {} is blocked by: {}", "It retries automatically. The message names the cause."],
            GaugesMissing => [
                "Some numbers cannot be read",
                "The collector couldn't read them from PostgreSQL or Redis. Numbers that are not known are shown as a dash.",
            ],
            ControllerUnreachable => [
                "The judge has been unreachable for {}: {}",
                "Check the network and `HENG_BASE_URL`. Submissions wait meanwhile, and lose no attempt.",
            ],
            ControllerRejecting => [
                "The judge has rejected all requests for {}: {}",
                "Submissions wait and lose no attempt. They continue automatically once the cause is removed.",
            ],
            ControllerSilent => [
                "The judge has been silent for {}: a result is overdue, and no callback arrives",
                T::SilentAdvice.english(),
            ],
            ControllerFailing => [
                "The workers have failed on every job for {}; {} submissions wait for them",
                "Check the workers. Nothing is lost and no attempt is counted; judging resumes automatically after \
                 the next verdict.",
            ],
            ObserverFailing => [
                "The judge's status cannot be read: {}",
                "Judging doesn't depend on it, but lost jobs are found later. With heng-controller, check \
                 HENG_OBSERVER_AK and HENG_OBSERVER_SK.",
            ],
            JudgerFrozen => [
                "The judger is frozen or cut off, and gives no status: {}",
                "Check its process, its host and the network, and restart it if it hangs. Submissions wait meanwhile.",
            ],
            DifferentJudgers => [
                "More than one judger gets jobs",
                "Give each judger an address of its own, without a load balancer, and give all replicas the same \
                 HENG_BASE_URL.",
            ],
            StandbyUnready => [
                "The standby judger at {} gives no status: {}",
                "It could not fully replace the active judger. Check its log, and give it the same flags, keys, \
                 compilers and network access.",
            ],
            StandbyLost => [
                "No judger stands by any more",
                "If the active judger fails too, verdicts stop. Start another judger, or check its log. This ends an \
                 hour after the loss.",
            ],
            LanguageMissing => [
                "Since its takeover or restart, the active judger lacks these languages: {}",
                "Repair them in its sandboxes, or start a judger that has them and those of the active one; it takes \
                 over by itself. Their submissions wait, and are parked an hour after the change.",
            ],
            LinkFailing => ["The active judger keeps failing to {}", T::ServiceLinkAdvice.english()],
            CallbacksBlocked => [
                "The active judger cannot reach the service, so no verdict arrives: {}",
                "On the judger's host, check the way to BASE_URL: DNS, the firewall, --ca-file, and that a proxy \
                 passes all paths below /heng/.",
            ],
            ResultsUndelivered => [
                "The judge holds {} jobs whose result it has not delivered",
                "Check that the judge reaches BASE_URL, and the callback addresses of its other clients. Jobs that it \
                 has lost stay in this number.",
            ],
            CallbackTestFailed => [
                "Callbacks of the judge would not arrive here: {}",
                "If verdicts still arrive, only this process cannot reach BASE_URL.",
            ],
            UpdatesMissing => [
                "Results arrive without updates, so urgent submissions wait in the judge's queue",
                "Let /heng/update through, or set JUDGE_RELAY_IN_FLIGHT_CAP just above the workers' capacity.",
            ],
            NoJudger => {
                ["No worker is connected", "Start the workers. Restart them if heng-controller's Redis was emptied."]
            }
            NothingStarts => [
                "No worker is connected, or no callback arrives: a job has not started after 30 s",
                T::SilentAdvice.english(),
            ],
            JudgersLost => [
                "{} of {} workers were lost, the last one {} ago",
                "Verdicts take longer. Start or repair them. If they were removed on purpose, this ends an hour after \
                 the last one.",
            ],
            SandboxFailing => [
                "Sandbox {} gets no jobs: {}",
                "Mend this fault. The judger then uses the sandbox again by itself; any working sandbox takes its jobs meanwhile.",
            ],
            SandboxWarning => {
                ["Sandbox {} needs a change: {}", "It still gets jobs. docs/reference/sandbox.md explains the set-up."]
            }
            LanguageFailing => [
                "Sandbox {} cannot judge {}: {}",
                "Install the compiler on its host, and mount the folders that the compiler needs.",
            ],
            LanguageWaiting => [
                "No working sandbox has the language {}; jobs waiting: {}{}",
                "Repair the sandboxes that have it, or install it in more of them. This doesn't hold up other \
                 languages.",
            ],
            LanguageUnknown => [
                "Submissions that are parked because the judger does not offer their language: {}",
                "`judge-relay languages` lists the names. Cancel the submissions, or add the language and redrive \
                 them.",
            ],
            JudgerBroken => [
                "Several problems ended in system errors within a minute: a worker is broken",
                "Find it in the workers' logs and stop it. These errors cost no attempt.",
            ],
            CheckerFailing => [
                "The driver, checker or interactor of problem {} failed {} ago",
                "Operators find its error output with each of these submissions. Repair it and rejudge them; \
                 otherwise they are parked after their last attempt.",
            ],
            SystemErrors => [
                "The latest submissions ended in system errors",
                "Their history has the judge's message. Check the problem's checker and test data, then the workers.",
            ],
            DeadLetters => [
                "Parked items that need an operator: {}",
                "Look at the causes. Remove the cause, then redrive the group.",
            ],
            Quarantine => [
                "{} rows are in quarantine",
                "They cannot be published as they are, and later events of their submissions or aggregates wait. \
                 Repair, skip or send them.",
            ],
            LanePaused => {
                ["Lane {} is paused; waiting in it: {}", "Its submissions are not judged until it is resumed."]
            }
            BacklogOld => [
                "The oldest submission in lane {} has waited for {} to be sent",
                "There is more work than judging capacity. Check the jobs in flight, the caps and the weights, or add \
                 workers.",
            ],
            LinkFull => [
                "The judger's network link to its sandboxes is full; jobs waiting for it: {}",
                "Further slots would not help. Give the judger a faster link, and check its CPU. Check that the \
                 sandboxes have `sha256sum`, and that their caches hold all test data in use. This doesn't hold up \
                 jobs with small files.",
            ],
            RejudgeCancelled => [
                "Rejudges that a client has cancelled: {}. To repeat them: {}",
                "Their old verdicts still count. If the rejudge had a patch, add it with `--patch`. Let the site \
                 cancel with `only_unjudged=true`.",
            ],
            ComparisonWaiting => [
                "The comparison “{}” has waited {} for a decision",
                "Review its differences, then apply or discard them. The old verdicts count until then.",
            ],
            CutoverInFuture => [
                "Until {}, new submissions are only shadows.",
                "If that is not the plan, check the time and its zone in the cutover rule.",
            ],
            WebhookFailing => [
                "Webhook endpoint {} is failing; events waiting: {}",
                "See the error on the page Webhooks, or run {}. \
                 Sending continues by itself once the receiver works.",
            ],
            WebhookDisabled => [
                "Webhook endpoint {} is disabled; events waiting: {}",
                "Once the receiver works, enable the endpoint on the page Webhooks, or run {}. \
                 Delete the endpoint if it is not needed.",
            ],
            WebhookPaused => [
                "Webhook endpoint {} has asked with Retry-After to wait until {}; events waiting: {}",
                "Sending continues by itself then. To continue now, retry the deliveries on the page Webhooks, or run \
                 {}.",
            ],
            WebhookParked => [
                "Webhook endpoint {} has rejected events; parked deliveries: {}",
                "Repair the receiver, then repeat the parked deliveries on the page Webhooks, or run {}.",
            ],
            ConsumerLag => [
                "The webhook endpoint {} is {} behind.",
                "Check the last error of its deliveries. Events are deleted after JUDGE_RELAY_KEEP_EVENTS_DAYS, even \
                 if undelivered.",
            ],
            GroupFillsRedis => [
                "Redis is running out of memory because the consumer group {} hasn't acknowledged its events",
                "Judging stops when Redis is full. Get the group's consumers to read and acknowledge their events, or \
                 raise maxmemory. If nobody uses the group, remove it with the Redis command {}.",
            ],
            EventsTrimmed => [
                "To stay within Redis's memory limit, the stream {} is keeping events for only {}",
                "Consumer groups don't miss any events. To keep events longer, raise maxmemory.",
            ],
            TokenExpiring => [
                "The client token {} is in use and expires at {}",
                "Its requests will then be refused. Extend it with {}, or give the client a token with another name \
                 and then run {}.",
            ],
            TokenExpired => [
                "The client token {} expired at {}, so its requests are refused; one came {} ago",
                "Extend it with {}, or give the client a new token. If it is no longer needed, run {}.",
            ],
        }
    }
}

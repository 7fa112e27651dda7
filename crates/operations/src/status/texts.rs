//! The texts of the status in English. `{}` stands for a value. The dashboard has the other languages, by the same keys.

/// Defines [`StatusText`] from lines of key and text.
macro_rules! texts {
    ($($key:ident $english:literal)+) => {
        /// The key of a text.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum StatusText {
            $($key,)+
        }

        impl StatusText {
            pub const ALL: &[StatusText] = &[$(StatusText::$key),+];

            pub const fn english(self) -> &'static str {
                match self {
                    $(StatusText::$key => $english,)+
                }
            }
        }
    };
}

texts! {
    Seconds "{} s"
    Minutes "{} min"
    Hours "{} h"
    Days "{} d"
    DeadLettersWait "{} dead letters need an operator"
    DeadLettersAdvice "Look at the causes. Remove the cause, then redrive the group."
    QuarantineWaits "{} rows are in quarantine"
    QuarantineAdvice "They cannot be published as they are, and later events of their submissions or aggregates wait. Repair, skip or send them."
    SlotIsInactive "Replication slot {} has no reader and retains {} MiB"
    SlotIsBehind "Replication slot {} retains {} MiB and grows by {} MiB per hour"
    SlotAdvice "Start or repair the slot's reader. If nobody needs the slot, remove it with pg_drop_replication_slot(). Set max_slot_wal_keep_size to protect the disk."
    SlotLosesWal "Replication slot {} is too far behind; its wal_status is {}"
    LostSlotAdvice "If it is unreserved, let its reader catch up now or raise max_slot_wal_keep_size. If it is lost, drop it and set its reader up again (docs/cdc.md)."
    TableHasDeadRows "Table {} has {} dead rows"
    DeadRowsAdvice "Look for an old transaction or a replication slot that holds vacuum back, and check that autovacuum runs."
    DiskFills "PostgreSQL's disk will be full in about {}"
    DiskIsNearlyFull "PostgreSQL uses about {} MiB of its disk of {} MiB"
    DiskAdvice "Enlarge the disk, drop unused replication slots, or shorten the retention. The metrics table_bytes and slot_retained_bytes show what takes the space."
    ArchiveIsStalled "Expired rows have waited {} for the archive"
    ArchiveAdvice "Check that a replica has JUDGE_RELAY_ARCHIVE_DIRECTORY and can write there. To turn the archive off, run judge-relay archive stop."
    LaneIsPaused "Lane {} is paused; waiting in it: {}"
    LaneIsPausedAdvice "Its submissions are not judged until it is resumed."
    BacklogIsOld "The oldest submission has waited for {} to be sent"
    BacklogAdvice "There is more work than judging capacity. Check the jobs in flight, the caps and the weights, or add judgers."
    ActorFails "{} on {} is blocked by: {}"
    ActorAdvice "It retries automatically. The message names the cause."
    NumbersAreMissing "Some numbers cannot be read"
    NumbersAdvice "PostgreSQL or Redis did not answer the collector. Numbers that are not known are shown as a dash."
    JudgeFails "The judgers have failed on every job for {}; {} submissions wait for them"
    JudgeFailsAdvice "Check the judgers. Nothing is lost and no attempt is counted; judging resumes automatically after the next verdict."
    NobodyRuns "No process of the service runs"
    NobodyRunsAdvice "Submissions are refused and callbacks are not answered; the controller sends these again. Start the service. If it runs, it cannot write to this database: its /v1/status says why."
    CauseOutdatedServer "the only writable PostgreSQL server is older than one that was used before"
    OutdatedServerAdvice "Stop it and bring back the newer server. If that one is gone for good, run `judge-relay data-loss accept-server`; what only the newer one has is then lost."
    CausePostgresReadOnly "PostgreSQL is read-only"
    PostgresReadOnlyAdvice "Promote a standby, or point DATABASE_URL at the primary. Managed servers also become read-only when their disk is full."
    CausePostgresNoStandby "commits wait for a synchronous standby of PostgreSQL"
    PostgresNoStandbyAdvice "Start a standby, or change synchronous_standby_names."
    CausePostgresDiskFull "the disk of PostgreSQL is full"
    PostgresDiskFullAdvice "Enlarge the disk, and look for unused replication slots."
    CausePostgresConnections "PostgreSQL allows no more connections"
    PostgresConnectionsAdvice "Close connections of other clients, or raise max_connections or the connection limit of the role."
    CausePostgresDenied "PostgreSQL denies access"
    PostgresDeniedAdvice "Check the user, password and TLS settings in DATABASE_URL, and the privileges of that role."
    CausePostgresUnreachable "PostgreSQL is unreachable"
    PostgresUnreachableAdvice "Check the server, the network and DATABASE_URL. Results are kept in Redis meanwhile."
    CausePostgresSlow "PostgreSQL does not answer in time"
    PostgresSlowAdvice "Check whether the server hangs or is overloaded, and look for locks in pg_stat_activity."
    CausePostgresError "PostgreSQL reports an error"
    PostgresErrorAdvice "`judge-relay status` and the log show the error. Check the migrations, and triggers or constraints that were added to the tables."
    CauseOverloaded "the service has reached one of its limits"
    OverloadedAdvice "Send fewer or smaller requests at once, or add replicas."
    CauseRedisFull "Redis is full"
    RedisFullAdvice "Raise maxmemory, or lower JUDGE_RELAY_EVENTS_AGE_MS. Submissions are accepted and wait in PostgreSQL."
    CauseRedisReadOnly "Redis takes no writes"
    RedisReadOnlyAdvice "Check that it is the master, has enough replicas, and can write to its disk. Submissions are accepted and wait in PostgreSQL."
    CauseRedisUnreachable "Redis is unreachable"
    RedisUnreachableAdvice "Check the server, the network and REDIS_URL. Submissions are accepted and wait in PostgreSQL."
    CauseInternal "the service has an internal error"
    InternalAdvice "The log of that replica has the error."
    OnHosts "{} ({})"
    SubmissionsAreRefused "Submissions are refused: {}"
    DispatchWaits "Judging and events wait: {}"
    DataWasLost "PostgreSQL has lost what was written from {} to {}; at least {} submissions are missing"
    UnknownTime "an unknown time"
    DataLossAdvice "Clients must repeat their requests of that time with the same keys. `judge-relay data-loss show` lists missing submissions; the list may be incomplete. Then run `judge-relay data-loss acknowledge` with the id of the loss."
    GroupLags "The Redis consumer group {} is {} behind."
    GroupLagAdvice "Check that its consumers run and acknowledge their entries. Events are deleted after JUDGE_RELAY_EVENTS_AGE_MS, even if unread. Remove an unused group with XGROUP DESTROY."
    ReaderLags "The feed reader {} is {} behind."
    ReaderLagAdvice "Check that it runs and stores its cursor. Events are deleted after JUDGE_RELAY_KEEP_EVENTS_DAYS, even if unread. Remove an unused reader with `judge-relay readers forget`."
    EndpointLags "The webhook endpoint {} is {} behind."
    EndpointLagAdvice "Check the last error of its deliveries. Events are deleted after JUDGE_RELAY_KEEP_EVENTS_DAYS, even if undelivered."
    ControllerIsUnreachable "The controller has been unreachable for {}: {}"
    ControllerRejects "The controller has rejected all requests for {}: {}"
    OutageAdvice "Submissions wait and lose no attempt. They continue automatically once the cause is removed."
    ReplicaIsBlocked "The controller accepts no jobs from {}: {}"
    ReplicaAdvice "Compare the settings and the network of this replica with those of the others."
    ObserverFails "The observer key gets no status from the controller: {}"
    ObserverAdvice "Judging does not need this key. If the controller runs, check HENG_OBSERVER_AK and HENG_OBSERVER_SK."
    NoJudger "No judger connected"
    NoJudgerAdvice "Start the judgers. Restart them if the controller's Redis was emptied."
    NothingStarts "No judger connected, or no callback arrives: a job has not started after 30 s"
    JudgerIsBroken "Several problems ended in system errors within a minute: a judger is broken"
    BrokenJudgerAdvice "Find it in the judgers' logs and stop it. These errors cost no attempt."
    SystemErrors "The latest submissions ended in system errors"
    SystemErrorsAdvice "Their history has the judger's message. Check the problem's checker and test data, then the judgers."
    ResultsPileUp "The controller holds {} jobs whose result it has not delivered"
    PileAdvice "Check that the controller reaches BASE_URL, and the callback addresses of its other clients. Jobs that it has lost stay in this number."
    UpdatesAreMissing "Results arrive without updates, so urgent submissions wait in the controller's queue"
    UpdatesAdvice "Let /heng/update through, or set JUDGE_RELAY_IN_FLIGHT_CAP just above the judgers' capacity."
    ControllerIsSilent "The controller has been silent for {}: a result is overdue, and no callback arrives"
    SilentAdvice "Check that the judgers are running and that callbacks reach BASE_URL."
    WouldNotArrive "Callbacks of the controller would not arrive here: {}"
    WouldNotArriveAdvice "If verdicts still arrive, only this process cannot reach BASE_URL."
    CapAdvice "A lane has reached its in-flight cap. Raise or remove the cap if its submissions should go faster."
    CatchUpAdvice "Its lane was resumed or changed in the last two minutes. Watch whether the backlog shrinks."
    WebhookFails "Webhook endpoint {} is failing; events waiting: {}"
    WebhookFailsAdvice "`judge-relay webhooks show NAME` has the error. Sending continues by itself once the receiver works."
    WebhookIsDisabled "Webhook endpoint {} is disabled; events waiting: {}"
    WebhookIsDisabledAdvice "Once the receiver works, run `judge-relay webhooks enable NAME`. Delete the endpoint if it is not needed."
    WebhookHasParked "Webhook endpoint {} has rejected events; parked deliveries: {}"
    WebhookHasParkedAdvice "Repair the receiver, then run `judge-relay webhooks repeat NAME --state parked`."
    WatermarkIsFuture "Until {}, new submissions are only shadows."
    WatermarkAdvice "If that is not the plan, check the time and its zone in the cutover rule."
}

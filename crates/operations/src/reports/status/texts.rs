//! The English parts of notices: values, special cases, and advice that several codes share.

crate::common::phrase::texts! {
    StatusText:
    Seconds "{} s"
    Minutes "{} min"
    Hours "{} h"
    Days "{} d"
    ComparisonIsUnfinished "The comparison “{}” has been waiting {} for its last submissions; unfinished: {}"
    UnfinishedAdvice "Check the unfinished submissions. You can apply the finished ones without waiting for them."
    SlotAdvice "Start or repair the slot's reader. If nobody needs the slot, remove it with \
        pg_drop_replication_slot(). To protect the disk, set max_slot_wal_keep_size."
    DiskAdvice "Enlarge the disk, delete other files on it, drop unused replication slots, or shorten the retention \
        periods. The table_bytes and slot_retained_bytes metrics show what's taking up the space."
    OwnDiskAdvice "Free up space on the disk that holds {}: delete other files on that disk, or enlarge it. \
        Don't delete anything in that folder. The service recovers by itself, without a restart."
    DataFolder "the data folder"
    RowsAreHidden "Row-level security is hiding the service's rows"
    RowsAreHiddenFromReader "This status is incomplete because row-level security hides rows from the role that's \
        reading it. The service uses another role"
    CapLeavesSlotsIdle "Submissions are waiting while slots are idle: JUDGE_RELAY_IN_FLIGHT_CAP allows {} jobs, of \
        which {} are reserved for lanes, but the judge has {} slots"
    GlobalCapAdvice "Set this variable to twice the number of slots on all replicas, or lower the lanes' reserves. If \
        you use the included judger, you can also leave it unset."
    JudgingStalls "Judging has made no progress for {}: {}{}{}"
    ResultsStall "For {}, results have been arriving that {} can't store{}{}"
    EventsStall "Events have made no progress for {}: {}{}{}"
    TestDataStalls "For {}, the judger hasn't been able to get the test data for problem {}{}"
    StallInOutbox "the judge is idle, but {} isn't publishing the submissions in lane {}"
    StallInStream "the judge is idle, but {} isn't sending the submissions in lane {}"
    StallInSending "{} is sending jobs, but the judge isn't confirming them"
    StallInJudging "the judge has jobs but isn't reporting any work on them"
    StallInDelivering "the judge has results, but they aren't reaching {}"
    StallInLogging "{} isn't logging them, so they aren't reaching the feed or any webhooks"
    StallInWebhook "{} isn't sending any to the webhook endpoint {}"
    StallError ". Last error: {}"
    StallActorError ". Last error from {}: {}"
    StallErrorAdvice "Fix the cause of this error, and the work will resume automatically."
    LockAdvice "Another session is holding a lock in PostgreSQL, and `judge-relay status` shows which one. Let its \
        transaction finish, or end it with `pg_terminate_backend()`. The work will then resume automatically."
    TestDataAdvice "This problem's submissions wait without using up any attempts. Check the error and the service's \
        log for the cause. If the stored data is damaged, upload the same files again. If you upload different files, \
        the waiting submissions stay on the old version until you move them with {}."
    StuckBacklogAdvice "Check that the other lanes' reserves leave room under the global cap. If they do, restart the \
        actor with {}."
    StuckActorAdvice "Check the service's log, then restart the actor with {}."
    StuckJudgerAdvice "Check the judger's log and its sandboxes, and restart the judger if it's hung."
    SlotsAdvice "There's more work than the judge can keep up with. Check the jobs in flight, the caps and the \
        weights, or add slots or sandboxes."
    TransfersAdvice "The slots are spending most of their time waiting for test data and outputs to be transferred, so \
        adding slots won't help. Check the judger's network link and CPU, the servers that it downloads from, and \
        whether the caches can hold all the test data in use."
    OwnPartAdvice "This component is run by `judge-relay up`, so check its log to see what's wrong. If the failure \
        continues, restart `up`."
    NeedsDatabase "To do this on the command line, you need access to the database."
    NotReadyYet "Not ready yet: {}"
    MigrationStopsService "Submissions are being rejected: no replica is ready, and migration {} is waiting for \
        another transaction"
    CauseOverloaded "the replica is overloaded"
    OnHosts "{} ({})"
    SubmissionsAreRefused "Submissions are being rejected: {}"
    StatusIsUnreadable "The status can't be read: {}"
    ReadsAreRefused "Some reads are being rejected: {}"
    DispatchWaits "Judging and events are on hold: {}"
    SomeAreMissing "at least {} submissions are missing"
    MissingAreUnknown "the service can't tell which submissions are missing"
    UnknownTime "an unknown time"
    RightsAreMissing "The service's database role {} is missing privileges on its tables"
    MissingRightsAdvice "Restore the database with pg_restore --no-owner --role, or run these commands as the owner \
        of the tables."
    GroupLags "The Redis consumer group {} is {} behind."
    GroupLagAdvice "Check that the group's consumers are running and acknowledging their entries. Events are deleted \
        after JUDGE_RELAY_EVENTS_AGE_MS, even if they haven't been read. If nobody uses the group, remove it with \
        XGROUP DESTROY."
    ReaderLags "The feed reader {} is {} behind."
    ReaderLagAdvice "Check that the reader is running and storing its cursor. Events are deleted after \
        JUDGE_RELAY_KEEP_EVENTS_DAYS, even if they haven't been read. If nobody uses the reader, remove it with {}."
    LanguageIsBusy "All sandboxes that support {} are busy; jobs waiting: {}"
    BusyLanguageAdvice "Install the language in more sandboxes, or repair the ones where it's failing. This doesn't \
        hold up other languages."
    LanguagesAreSplit "No working sandbox supports {} together with {}; jobs waiting: {}"
    SplitLanguagesAdvice "A program must run in the same sandbox as its checker and interactor. Repair or install \
        these languages so that one sandbox supports all of them. This doesn't hold up other jobs."
    SandboxesAreLost "{} of {} sandboxes were lost, most recently {} ago"
    NoSandbox "No sandbox is accepting jobs"
    NoSandboxAdvice "Start or repair the sandboxes, and check the judger's --sandbox option. Jobs will wait until a \
        sandbox is working."
    StandbyHasFailed "The judger at {} was replaced and won't count as ready for ten minutes, because it kept failing \
        to {}"
    StepReceiveJobs "receive jobs: {}"
    StepDownload "download test data: {}"
    StepStore "store test data on its disk: {}"
    StepCopyToSandbox "copy files to its sandbox: {}"
    StepDeliver "deliver results: {}"
    StepOther "finish jobs: {}"
    JobsLinkAdvice "Check the network and any proxy from the service to the judge. Make sure that large POST requests \
        get through too."
    ServiceLinkAdvice "Check the network and any proxy from the judge to BASE_URL. All paths under /heng/ must be \
        forwarded unchanged, even when the body is large."
    DiskLinkAdvice "Free up space on the disk that holds the judger's --work-dir, and check that it's writable."
    SandboxLinkAdvice "Check the network and any proxy from the judger to go-judge. Make sure that large files get \
        through too."
    StandbyHasNoSandbox "The standby judger at {} has no working sandbox: {}"
    StandbyHasNoService "The standby judger at {} can't reach the service: {}"
    StandbyLacksLanguages "The standby judger at {} is missing languages that the active one supports: {}"
    SilentAdvice "Check that the workers are running and that callbacks reach BASE_URL."
    CapAdvice "The lane has reached its in-flight cap. To get its submissions judged faster, raise or remove the cap."
    CatchUpAdvice "This lane was resumed or changed in the last two minutes. Watch to see whether the backlog shrinks."
    InTenant "Tenant {2}: {1}"
    WebhookGotStatus "The last request, at {}, returned HTTP status {}."
    WebhookGotNoAnswer "The last request, at {}, failed without an HTTP response."
}

//! The English parts of notices: values, special cases, and advice that several codes share.

crate::common::phrase::texts! {
    StatusText:
    Seconds "{} s"
    Minutes "{} min"
    Hours "{} h"
    Days "{} d"
    ComparisonIsUnfinished "The comparison “{}” has waited {} for its last submissions; unfinished: {}"
    UnfinishedAdvice "Look at the unfinished submissions. The finished ones can be applied without them."
    SlotAdvice "Start or repair the slot's reader. If nobody needs the slot, remove it with \
        pg_drop_replication_slot(). Set max_slot_wal_keep_size to protect the disk."
    DiskAdvice "Enlarge the disk, delete other files on it, drop unused replication slots, or shorten the retention. \
        The metrics table_bytes and slot_retained_bytes show what takes the space."
    OwnDiskAdvice "Free up space on the disk that holds {}: delete other files on that disk, or enlarge it. \
        Don't delete anything in that folder. The service recovers by itself, without a restart."
    DataFolder "the data folder"
    RowsAreHidden "Row-level security hides the service's rows"
    RowsAreHiddenFromReader "This status is incomplete because row-level security hides rows from the role that's \
        reading it. The service uses another role"
    CapLeavesSlotsIdle "Submissions wait while slots are idle: JUDGE_RELAY_IN_FLIGHT_CAP allows {} jobs, of which \
        lanes reserve {}, but the judge has {} slots"
    GlobalCapAdvice "Set that variable to twice the slots on all replicas, or lower the reserves. With the included \
        judger, you can also unset it."
    JudgingStalls "Judging has made no progress for {}: {}{}{}"
    ResultsStall "For {}, results have arrived that {} fails to store{}{}"
    EventsStall "Events have made no progress for {}: {}{}{}"
    TestDataStalls "For {}, the judger has failed to get the test data of problem {}{}"
    StallInOutbox "the judge is idle, but {} does not publish the submissions in lane {}"
    StallInStream "the judge is idle, but {} does not send the submissions in lane {}"
    StallInSending "{} sends jobs, but the judge does not confirm them"
    StallInJudging "the judge has jobs, but reports no work on them"
    StallInDelivering "the judge has results, but they do not reach {}"
    StallInLogging "{} does not log them, so the feed and the webhooks get none"
    StallInWebhook "{} sends none to the webhook endpoint {}"
    StallError ". The last error: {}"
    StallActorError ". The last error of {}: {}"
    StallErrorAdvice "Remove the cause that the error names. The work then continues by itself."
    LockAdvice "Another session holds a lock in PostgreSQL; `judge-relay status` names it. Let its transaction \
        finish, or end it with `pg_terminate_backend()`. The work then continues by itself."
    TestDataAdvice "Its submissions wait and lose no attempt. The error and the service's log give the cause. If the \
        stored data is damaged, upload the same files again. If you upload other files, the waiting submissions \
        keep the old version; move them with {}."
    StuckBacklogAdvice "Check that the reserves of other lanes leave room under the global cap. Otherwise restart \
        that actor with {}."
    StuckActorAdvice "Look at the service's log, and restart that actor with {}."
    StuckJudgerAdvice "Look at the judger's log and its sandboxes, and restart it if it hangs."
    SlotsAdvice "There is more work than judging capacity. Check the jobs in flight, the caps and the weights, or add \
        slots or sandboxes."
    TransfersAdvice "The slots mostly wait for test data and outputs to be transferred, so further slots would not \
        help. Check the judger's network link and CPU, the servers that it downloads from, and whether the caches \
        hold all test data in use."
    OwnPartAdvice "`judge-relay up` runs this part itself, and its log says what is wrong. If the fault lasts, \
        restart `up`."
    NotReadyYet "Not ready yet: {}"
    MigrationStopsService "Submissions are refused: no replica is ready, and the migration {} waits for another \
        transaction"
    CauseOverloaded "the replica is overloaded"
    OnHosts "{} ({})"
    SubmissionsAreRefused "Submissions are refused: {}"
    StatusIsUnreadable "The status cannot be read: {}"
    ReadsAreRefused "Some reads are refused: {}"
    DispatchWaits "Judging and events wait: {}"
    SomeAreMissing "at least {} submissions are missing"
    MissingAreUnknown "it is not known which submissions are missing"
    UnknownTime "an unknown time"
    RightsAreMissing "The service's database role {} lacks rights on its tables"
    MissingRightsAdvice "Restore the database with pg_restore --no-owner --role, or run these commands as the owner \
        of the tables."
    GroupLags "The Redis consumer group {} is {} behind."
    GroupLagAdvice "Check that its consumers run and acknowledge their entries. Events are deleted after \
        JUDGE_RELAY_EVENTS_AGE_MS, even if unread. Remove an unused group with XGROUP DESTROY."
    ReaderLags "The feed reader {} is {} behind."
    ReaderLagAdvice "Check that it runs and stores its cursor. Events are deleted after JUDGE_RELAY_KEEP_EVENTS_DAYS, \
        even if unread. Remove an unused reader with {}."
    LanguageIsBusy "All sandboxes with the language {} are busy; jobs waiting: {}"
    BusyLanguageAdvice "Install the language in more sandboxes, or repair those in which it fails. This doesn't \
        hold up other languages."
    LanguagesAreSplit "No working sandbox has the language {} together with {}; jobs waiting: {}"
    SplitLanguagesAdvice "A program must run in the same sandbox as its checker and interactor. Repair or install \
        these languages so that one sandbox has all of them. This doesn't hold up other jobs."
    SandboxesAreLost "{} of {} sandboxes were lost, the last one {} ago"
    NoSandbox "No sandbox takes jobs"
    NoSandboxAdvice "Start or repair the sandboxes, and check the judger's --sandbox. Jobs wait until one works."
    StandbyHasFailed "The judger at {} was replaced, and is not ready for ten minutes, because it kept failing to {}"
    StepReceiveJobs "receive jobs: {}"
    StepDownload "download test data: {}"
    StepStore "store test data on its disk: {}"
    StepCopyToSandbox "copy files to its sandbox: {}"
    StepDeliver "deliver results: {}"
    StepOther "finish jobs: {}"
    JobsLinkAdvice "Check the network and any proxy from the service to the judge, also for large POST requests."
    ServiceLinkAdvice "Check the network and any proxy from the judge to BASE_URL. All paths below /heng/ must pass \
        unchanged, also with large bodies."
    DiskLinkAdvice "Make room on the disk of the judger's --work-dir, and check that it can be written."
    SandboxLinkAdvice "Check the network and any proxy from the judger to go-judge, also for large files."
    StandbyHasNoSandbox "The standby judger at {} has no working sandbox: {}"
    StandbyHasNoService "The standby judger at {} cannot reach the service: {}"
    StandbyLacksLanguages "The standby judger at {} lacks languages of the active one: {}"
    SilentAdvice "Check that the workers are running and that callbacks reach BASE_URL."
    CapAdvice "A lane has reached its in-flight cap. Raise or remove the cap if its submissions should go faster."
    CatchUpAdvice "Its lane was resumed or changed in the last two minutes. Watch whether the backlog shrinks."
    InTenant "Tenant {2}: {1}"
    WebhookGotStatus "The last request, at {}, got the HTTP status {}."
    WebhookGotNoAnswer "The last request, at {}, failed without an HTTP response."
}

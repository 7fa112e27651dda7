//! The texts of a submission's current status in English.

crate::common::phrase::texts! {
    StageText:
    // Who holds it.
    Cancelled "nobody: it was cancelled at {}"
    Judged "PostgreSQL: {} is the verdict of generation {}{}"
    Since " since {}"
    Parked "a dead letter of {} since {}: {}: {}"
    Resolved "nobody since {}; its dead letter was resolved"
    Sending "{}, which has been sending it as attempt {} since {}"
    Ambiguous "possibly the judge, as attempt {} since {}; its response was: {}"
    NoAnswer "no response"
    AtController "the judge, as attempt {} since {}{}"
    LastHeard ", last update: {}"
    AtCase "case {} of {}"
    Leased "{}, which has leased its job row until {}"
    InOutbox "the outbox in PostgreSQL since {}{}{}"
    Because " ({})"
    LastTryFailed "; the last try failed: {}"
    InStream "entry {} of the Redis stream {} since {}"
    Quarantined "the outbox in PostgreSQL, quarantined since {}: {}"
    NoReason "no reason was recorded"
    Orphaned "nobody since {}"
    Process "the process on {}"
    EndedProcess "a process that has ended"

    // What happens next.
    NextNoRequest "Nothing. It cannot be rejudged because it was imported without its source code."
    NextCancelled "Nothing. An operator can still rejudge it."
    NextJudged "Nothing. Only a rejudge can change the verdict."
    NextEvent "The event for your consumers will be published to the stream."
    NextEventQuarantined "The event for your consumers can't be published as it is. An operator needs to check the \
        outbox row."
    NextWebhook "Its webhook to {} hasn't been delivered yet and is waiting to be sent."
    NextWebhookDisabled "Its webhook to {} won't be sent until an administrator enables that endpoint."
    NextWebhookParked "Its webhook to {} keeps being rejected, so it's retried about once an hour."
    NextParked "Nothing happens automatically, though a late verdict for this generation would still count. Once the \
        cause is fixed, an operator can redrive it (same generation, with a fresh set of attempts) or rejudge it (new \
        generation)."
    NextSending "The judge will respond. If the sending process dies first, another process will close this attempt \
        and send a new one."
    NextAmbiguous "If the judge received it, the judge will call back. If there's no callback by {}, it will be \
        resent."
    NextAtController "The judge will call back with the result. If there's no callback by {}, it will be resent."
    NextOverdue "Its deadline has passed, so the reconciler will resend it unless the judge is completely silent. In \
        that case, check that the workers are running and that callbacks reach BASE_URL."
    NextLeased "It will be published to its lane's stream. If that hasn't happened when the lease ends, another \
        process will publish it."
    NextHeld "The workers were at fault, so check them. It will be resent after a delay or, if every job is failing, \
        after the next verdict. This doesn't use up an attempt."
    NextDeferred "It will be resent as soon as the judger has its test data and supports its language. This doesn't \
        use up an attempt."
    NextRetry "It will be retried after a delay."
    NextInOutbox "It will be sent when its turn comes in lane {}, where users take turns."
    NextInStream "A dispatcher will read it when the judge has room for it. If the entry is lost, the reconciler will \
        requeue it."
    NextQuarantined "Nothing happens automatically. Once the cause is fixed, an operator can redrive it."
    NextOrphaned "The reconciler will find and requeue it."
    NextLanePaused "Lane {} is paused, so nothing will happen until an operator resumes it."
    NextBlocked "The judge isn't accepting jobs right now ({}). The service keeps probing it and will resume \
        automatically."

    // Why it is to be judged.
    CauseSubmit "submitted"
    CauseDeadline "no result arrived for the previous attempt"
    CauseSystemError "the judge failed on the previous attempt"
    CauseJudgerFault "a worker failed on the previous attempt, which doesn't count"
    CauseNotTaken "the judge didn't accept the previous attempt"
    CauseRedrive "an operator redrove it"
    CauseRejudge "an operator requested a rejudge"
    CauseLoss "its stream entry was lost"
}

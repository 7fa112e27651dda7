"""Client for judge-relay: submit programs and receive verdicts. The types in `schema` come from its OpenAPI document."""

from standardwebhooks import WebhookVerificationError

from ._async_relay import AsyncRelay
from ._errors import RelayError
from ._events import payload_of, sign_webhook, verify_webhook
from ._problem_zip import ProblemFiles
from ._relay import Relay
from ._updates import RowUpdate
from .schema import (
    AcceptedSubmission,
    CancelAnswer,
    Disqualification,
    DisqualificationAnswer,
    Event,
    EventPage,
    ExclusionAnswer,
    Language,
    LiveUrl,
    Priority,
    PublicProblem,
    RejudgeAnswer,
    RejudgeBatch,
    ResultRow,
    ResultTable,
    Run,
    RunBody,
    RunState,
    SelectionBody,
    SourceSubmissionBody,
    SubmissionAnswer,
    SubmissionBody,
    SubmissionState,
    SubmissionSummary,
    UploadedProblem,
    Verdict,
    VerdictDetails,
)

__all__ = [
    "AcceptedSubmission",
    "AsyncRelay",
    "CancelAnswer",
    "Disqualification",
    "DisqualificationAnswer",
    "Event",
    "EventPage",
    "ExclusionAnswer",
    "Language",
    "LiveUrl",
    "Priority",
    "ProblemFiles",
    "PublicProblem",
    "RejudgeAnswer",
    "RejudgeBatch",
    "Relay",
    "RelayError",
    "ResultRow",
    "ResultTable",
    "RowUpdate",
    "Run",
    "RunBody",
    "RunState",
    "SelectionBody",
    "SourceSubmissionBody",
    "SubmissionAnswer",
    "SubmissionBody",
    "SubmissionState",
    "SubmissionSummary",
    "UploadedProblem",
    "Verdict",
    "VerdictDetails",
    "WebhookVerificationError",
    "payload_of",
    "sign_webhook",
    "verify_webhook",
]

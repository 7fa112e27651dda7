"""The requests behind the methods of both clients. Nothing here does I/O.

A call is a generator: it yields each request, is sent the JSON of the answer or thrown its RelayError, and returns the
method's result.
"""

import math
import time
from collections.abc import Generator, Mapping
from typing import Any, TypeVar, cast
from urllib.parse import quote

from ._arguments import Filter, Id, id_text
from ._errors import refuse_half_characters
from ._filters import require_values
from ._transport import Request
from .schema import (
    AcceptedSubmission,
    CancelAnswer,
    Difference,
    Disqualification,
    DisqualificationAnswer,
    Erasure,
    Event,
    EventPage,
    ExclusionAnswer,
    Language,
    LanguageList,
    LiveUrl,
    PreviewAnswer,
    Priority,
    PublicProblem,
    RejudgeAnswer,
    RejudgeBatch,
    ResultTable,
    Run,
    RunBody,
    SelectionBody,
    SourceSubmissionBody,
    SubmissionAnswer,
    SubmissionBody,
    SubmissionList,
    SubmissionState,
    SubmissionSummary,
    UploadedProblem,
    VerdictDetails,
    Verification,
    WebhookEndpoint,
)

Result = TypeVar("Result")
Call = Generator[Request, Any, Result]

UNFINISHED = {SubmissionState.PENDING, SubmissionState.JUDGING}
# Gateways that are built on Envoy cut a request after 15 s by default.
_WAIT_SECONDS = 10
_UPLOAD_SECONDS = 600
# For routes that can't wait for a change.
_POLL_SECONDS = 0.5


def submit(key: Id, body: SourceSubmissionBody | SubmissionBody) -> Call[AcceptedSubmission]:
    return _single(Request("POST", "/v1/submissions", json=body, headers=_keyed(key)))


def run(program: RunBody) -> Call[Run]:
    started = yield from start_run(program, wait=_WAIT_SECONDS)
    return (yield from wait_for_run(started))


def start_run(program: RunBody, wait: int) -> Call[Run]:
    return _single(Request("POST", "/v1/runs", {"wait": wait}, json=program))


def wait_for_run(current: Run) -> Call[Run]:
    while current["state"] in {"pending", "running"}:
        current = yield Request("GET", f"/v1/runs/{_segment(current['id'])}", {"wait": _WAIT_SECONDS})
    return current


def cancel_run(run_id: Id) -> Call[Run]:
    return _single(Request("POST", f"/v1/runs/{_segment(run_id)}:cancel"))


def problem(problem_id: Id, after: int | None) -> Call[PublicProblem]:
    return _single(Request("GET", f"/v1/problems/{_segment(problem_id)}", {"after": after}))


def languages() -> Call[list[Language]]:
    page: LanguageList = yield Request("GET", "/v1/languages")
    return page["items"]


def upload_problem(problem_id: Id, archive: bytes, options: Mapping[str, Any]) -> Call[UploadedProblem]:
    path = f"/v1/admin/problems/{_segment(problem_id)}"
    seconds = max(_UPLOAD_SECONDS, int(options.get("timeout_seconds") or 0))
    return _single(Request("PUT", path, options, content=archive, extra_seconds=seconds))


def verify_problem(problem_id: Id, options: Mapping[str, object]) -> Call[Verification]:
    path = f"/v1/admin/problems/{_segment(problem_id)}/verifications"
    current: Verification = yield Request("POST", path, json=options, is_repeatable=False)
    while not current["finished"]:
        current = yield Request("GET", f"/v1/admin/verifications/{current['id']}", pause_seconds=_POLL_SECONDS)
    return current


def submission(submission_id: Id, wait: int, version: str | None) -> Call[SubmissionAnswer]:
    return _single(Request("GET", f"/v1/submissions/{_segment(submission_id)}", {"wait": wait, "version": version}))


def wait_for_verdict(submission_id: Id, timeout: float) -> Call[SubmissionAnswer]:
    deadline = time.monotonic() + timeout
    current = yield from submission(submission_id, wait=0, version=None)
    while current["state"] in UNFINISHED:
        left = deadline - time.monotonic()
        if left <= 0:
            raise TimeoutError(f"submission {submission_id} has no verdict after {timeout} s")
        wait = math.ceil(min(left, _WAIT_SECONDS))
        current = yield from submission(submission_id, wait, current["version"])
    return current


def find(external_id: Id) -> Call[SubmissionSummary | None]:
    filters = {"external_id": external_id}
    require_values(filters)
    page: SubmissionList = yield Request("GET", "/v1/submissions", filters)
    return next(iter(page["items"]), None)


def cancel(submission_id: Id) -> Call[CancelAnswer]:
    return _single(Request("POST", f"/v1/submissions/{_segment(submission_id)}:cancel", {"only_unjudged": True}))


def rejudge(key: Id, submission_id: Id, reason: str | None, priority: Priority | None) -> Call[RejudgeAnswer]:
    path = f"/v1/admin/submissions/{_segment(submission_id)}:rejudge"
    body = {"reason": reason, "priority": priority}
    return _single(Request("POST", path, json=body, headers=_keyed(key)))


def preview_rejudge(selection: SelectionBody) -> Call[PreviewAnswer]:
    require_values(selection)
    return _single(Request("POST", "/v1/admin/rejudge-batches", json={"selection": selection, "dry_run": True}))


def rejudge_batch(key: Id, selection: SelectionBody, **options: object) -> Call[RejudgeBatch]:
    require_values(selection)
    body = {"selection": selection, **options}
    return _single(Request("POST", "/v1/admin/rejudge-batches", json=body, headers=_keyed(key)))


def wait_for_rejudge(batch_id: Id, timeout: float) -> Call[RejudgeBatch]:
    deadline = time.monotonic() + timeout
    batch: RejudgeBatch = yield Request("GET", _batch_path(batch_id))
    while batch["state"] in {"running", "applying"}:
        if time.monotonic() >= deadline:
            raise TimeoutError(f"rejudge batch {batch_id} is still {batch['state']} after {timeout} s")
        batch = yield Request("GET", _batch_path(batch_id), pause_seconds=_POLL_SECONDS)
    return batch


def rejudge_differences(batch_id: Id) -> Call[list[Difference]]:
    return _all_items(f"{_batch_path(batch_id)}/differences")


def apply_rejudge(batch_id: Id, choice: Mapping[str, Filter]) -> Call[RejudgeBatch]:
    require_values(choice)
    body = {name.removesuffix("_"): value for name, value in choice.items()}
    return _single(Request("POST", f"{_batch_path(batch_id)}:apply", json=body, is_repeatable=False))


def cancel_rejudge(batch_id: Id) -> Call[RejudgeBatch]:
    return _single(Request("POST", f"{_batch_path(batch_id)}:cancel", is_repeatable=False))


def exclude(submission_id: Id, reason: str | None) -> Call[ExclusionAnswer]:
    path = f"/v1/admin/submissions/{_segment(submission_id)}:exclude"
    return _single(Request("POST", path, json={"reason": reason}))


def include(submission_id: Id) -> Call[ExclusionAnswer]:
    return _single(Request("POST", f"/v1/admin/submissions/{_segment(submission_id)}:include"))


def change_disqualification(
    verb: str, user_id: Id, scope: Mapping[str, Id], reason: str | None, dry_run: bool
) -> Call[DisqualificationAnswer]:
    body = {**_user_in(scope, user_id), "reason": reason, "dry_run": dry_run}
    return _single(Request("POST", f"/v1/admin/users:{verb}", json=body))


def disqualifications() -> Call[list[Disqualification]]:
    return _all_items("/v1/admin/disqualifications")


def erase_user(user_id: Id, scope: Mapping[str, Id], dry_run: bool) -> Call[Erasure]:
    body = {**_user_in(scope, user_id), "dry_run": dry_run, "confirm": not dry_run}
    request = Request("POST", "/v1/admin/users:erase", json=body, extra_seconds=_WAIT_SECONDS)
    erasure: Erasure = yield request
    while not (dry_run or erasure["finished"]):
        later: Erasure = yield request
        erasure = {**later, "found": erasure["found"], "deleted": erasure["deleted"] + later["deleted"]}
    return erasure


def create_webhook(name: str, url: str, settings: Mapping[str, object]) -> Call[WebhookEndpoint]:
    body = {"name": name, "url": url, **settings}
    return _single(Request("POST", "/v1/admin/webhooks", json=body, is_repeatable=False))


def results_page(filters: Mapping[str, Filter]) -> Call[ResultTable]:
    require_values(filters)
    return _single(Request("GET", "/v1/results", {"limit": 1000, **filters}))


def live_url(submission_id: Id) -> Call[LiveUrl]:
    return _single(Request("GET", f"/v1/submissions/{_segment(submission_id)}/live-url"))


def full_live_url(base_url: str, submission_id: Id) -> Call[str]:
    signed = yield from live_url(submission_id)
    return base_url.rstrip("/") + signed["url"]


def details(event: Event) -> Call[VerdictDetails]:
    if "details" in event:
        return event["details"]
    path = f"/v1/submissions/{_segment(event['aggregate_id'])}/results/{int(event['data']['generation'])}"
    return cast(VerdictDetails, (yield Request("GET", path)))


def events_page(after: str | None, *, reader: str | None, details: bool, judging: bool) -> Call[EventPage]:
    # "now" must become a cursor at once: repeating it after a failure would skip events.
    wait = 0 if after == "now" else _WAIT_SECONDS
    query = {"after": after, "wait": wait, "reader": reader, "details": details, "judging": judging}
    return _single(Request("GET", "/v1/events", query, outlasts_outages=True))


def _single(request: Request) -> Call[Any]:
    """A call whose result is the answer to one request."""
    return (yield request)


def _all_items(path: str) -> Call[list[Any]]:
    items = []
    after = None
    while True:
        page = yield Request("GET", path, {"limit": 200, "after": after})
        items += page["items"]
        if (after := page.get("next")) is None:
            return items


def _user_in(scope: Mapping[str, Id], user_id: Id) -> dict[str, str]:
    require_values(scope)
    return {name: id_text(name, value) for name, value in {"user_id": user_id, **scope}.items()}


def _batch_path(batch_id: Id) -> str:
    return f"/v1/admin/rejudge-batches/{_segment(batch_id)}"


def _keyed(key: Id) -> dict[str, str]:
    return {"Idempotency-Key": id_text("the key", key)}


def _segment(value: Id) -> str:
    text = id_text("the ID", value)
    refuse_half_characters("the id", text)
    return quote(text, safe="")

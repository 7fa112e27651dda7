"""Client for judge-relay: submit programs and receive verdicts. The types in `schema` come from its OpenAPI document."""

import logging
import math
import random
import time
from collections.abc import Callable, Iterator, Mapping
from typing import Any, Self, cast
from urllib.parse import quote

import httpx
from standardwebhooks import Webhook, WebhookVerificationError

from ._problem_zip import ProblemFiles, problem_zip
from .schema import (
    AcceptedSubmission,
    CancelAnswer,
    Event,
    EventPage,
    Language,
    LiveUrl,
    PublicProblem,
    ResultRow,
    ResultTable,
    Run,
    RunBody,
    SourceSubmissionBody,
    SubmissionAnswer,
    SubmissionBody,
    SubmissionSummary,
    UploadedProblem,
    VerdictDetails,
)

__all__ = ["Event", "Relay", "RelayError", "WebhookVerificationError", "verify_webhook"]

_TEMPORARY_STATUSES = {408, 429, 500, 502, 503, 504}
_TEMPORARY_ERRORS = (httpx.TimeoutException, httpx.NetworkError, httpx.RemoteProtocolError, httpx.ProxyError)
_log = logging.getLogger(__name__)


class RelayError(Exception):
    """An error answer. `problem` is its problem document, or empty if a proxy answered."""

    def __init__(self, response: httpx.Response) -> None:
        self.status = response.status_code
        is_problem = response.headers.get("content-type") == "application/problem+json"
        self.problem: dict[str, Any] = response.json() if is_problem else {}
        rules = "; ".join(f"{field['path']} {field['rule']}" for field in self.problem.get("problems", []))
        reason = rules or self.problem.get("detail") or response.reason_phrase
        super().__init__(f"judge-relay answered {self.status}: {reason}")

    @property
    def is_refusal(self) -> bool:
        """Whether the fault is in this request's content, so that other requests can still succeed."""
        return self.status in {409, 413, 422}


class Relay:
    """One tenant's access. After temporary failures, a request is repeated for up to `retry_seconds`."""

    def __init__(self, url: str, token: str, *, retry_seconds: float = 60) -> None:
        self.http = httpx.Client(base_url=url, headers={"Authorization": f"Bearer {token.strip()}"}, timeout=15)
        self.retry_seconds = retry_seconds

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.http.close()

    def submit(self, key: str, submission: SourceSubmissionBody | SubmissionBody) -> AcceptedSubmission:
        """Submits once per `key`, however often it is called. Derive the key from a row that you have committed."""
        request = self.http.build_request("POST", "/v1/submissions", json=submission, headers={"Idempotency-Key": key})
        return cast(AcceptedSubmission, self._send(request, self.retry_seconds))

    def run(self, program: RunBody) -> Run:
        """Runs a program on your inputs or a problem's samples, and returns once it has finished or failed."""
        return self.wait_for_run(self.start_run(program, wait=30))

    def start_run(self, program: RunBody, *, wait: int = 0) -> Run:
        """Starts a run, and returns it as it is after at most `wait` seconds."""
        request = self.http.build_request("POST", "/v1/runs", json=program, params={"wait": wait}, timeout=15 + wait)
        return cast(Run, self._send(request, self.retry_seconds))

    def wait_for_run(self, run: Run) -> Run:
        """Returns a started run once it has finished or failed."""
        while run["state"] in {"pending", "running"}:
            run = self._send(self._get(f"/v1/runs/{run['id']}", wait=30), self.retry_seconds)
        return run

    def cancel_run(self, run_id: str) -> Run:
        """Stops a run, unless it has ended."""
        request = self.http.build_request("POST", f"/v1/runs/{quote(run_id, safe='')}:cancel")
        return cast(Run, self._send(request, self.retry_seconds))

    def problem(self, problem_id: str, *, after: int | None = None) -> PublicProblem:
        """A problem's limits, languages and ten public cases. For more cases, pass its `next` as `after`."""
        request = self._get(f"/v1/problems/{quote(problem_id, safe='')}", after=after)
        return cast(PublicProblem, self._send(request, self.retry_seconds))

    def languages(self) -> list[Language]:
        """The languages that work now. It is empty if the judge does not tell."""
        return cast(list[Language], self._send(self._get("/v1/languages"), self.retry_seconds)["items"])

    def upload_problem(self, problem_id: str, files: ProblemFiles, **options: str | int | bool) -> UploadedProblem:
        """Uploads a folder, a zip, or pairs of input and output, whose cases are named from 1. Needs an operator."""
        path = f"/v1/admin/problems/{quote(problem_id, safe='')}"
        request = self.http.build_request("PUT", path, content=problem_zip(files), params=options, timeout=600)
        return cast(UploadedProblem, self._send(request, self.retry_seconds))

    def submission(self, submission_id: str, *, wait: int = 0, version: str | None = None) -> SubmissionAnswer:
        """Reads a submission; with `wait`, as soon as it changes or no longer has `version`."""
        request = self._get(f"/v1/submissions/{quote(submission_id, safe='')}", wait=wait, version=version)
        return cast(SubmissionAnswer, self._send(request, self.retry_seconds))

    def wait_for_verdict(self, submission_id: str, *, timeout: float = math.inf) -> SubmissionAnswer:
        """Returns the submission once it is judged, parked or cancelled. Raises TimeoutError after `timeout` s."""
        deadline = time.monotonic() + timeout
        submission = self.submission(submission_id)
        while submission["state"] in {"pending", "judging"}:
            left = deadline - time.monotonic()
            if left <= 0:
                raise TimeoutError(f"submission {submission_id} has no verdict after {timeout} s")
            submission = self.submission(submission_id, wait=math.ceil(min(left, 30)), version=submission["version"])
        return submission

    def find(self, external_id: str) -> SubmissionSummary | None:
        """The newest submission with this id of yours."""
        page = self._send(self._get("/v1/submissions", external_id=external_id), self.retry_seconds)
        return next(iter(page["items"]), None)

    def cancel(self, submission_id: str) -> CancelAnswer:
        """Withdraws a submission, but never a rejudge. The status is 409 if it has a verdict or is cancelled."""
        path = f"/v1/submissions/{quote(submission_id, safe='')}:cancel"
        request = self.http.build_request("POST", path, params={"only_unjudged": True})
        return cast(CancelAnswer, self._send(request, self.retry_seconds))

    def results(self, **filters: str | int) -> Iterator[ResultRow]:
        """Yields each user's results. Filters: contest_id, course_id, problem_id, user_id, to, trust_submitted_at."""
        query = {"limit": 1000, **filters}
        while True:
            page: ResultTable = self._send(self._get("/v1/results", **query), self.retry_seconds)
            yield from page["items"]
            if (after := page.get("next")) is None:
                return
            query["after"] = after

    def live_url(self, submission_id: str) -> LiveUrl:
        """A signed path under which a browser can follow the submission."""
        request = self._get(f"/v1/submissions/{quote(submission_id, safe='')}/live-url")
        return cast(LiveUrl, self._send(request, self.retry_seconds))

    def details(self, event: Event) -> VerdictDetails:
        """Cases, explanations and compiler message of a SubmissionJudged event; fetched unless the event includes them."""
        if "details" in event:
            return event["details"]
        path = f"/v1/submissions/{quote(event['aggregate_id'], safe='')}/results/{int(event['data']['generation'])}"
        return cast(VerdictDetails, self._send(self._get(path), self.retry_seconds))

    def events(
        self,
        after: str | None,
        save: Callable[[str], object],
        *,
        reader: str | None = None,
        details: bool = False,
        judging: bool = False,
    ) -> Iterator[Event]:
        """Yields the events after the stored cursor for ever, at least once, and waits out outages.

        `save` gets each new cursor once your loop has processed all events before it. An expired cursor raises a
        RelayError with status 410.
        """
        while True:
            # "now" must become a cursor at once: repeating it after a failure would skip events.
            wait = 0 if after == "now" else 30
            request = self._get("/v1/events", after=after, wait=wait, reader=reader, details=details, judging=judging)
            page: EventPage = self._send(request, math.inf)
            yield from page["items"]
            if page["next"] != after:
                after = page["next"]
                save(after)

    def _get(self, path: str, **query: Any) -> httpx.Request:
        given = {name: value for name, value in query.items() if value is not None}
        return self.http.build_request("GET", path, params=given, timeout=15 + given.get("wait", 0))

    def _send(self, request: httpx.Request, retry_seconds: float) -> Any:
        deadline, backoff = time.monotonic() + retry_seconds, 0.2
        while True:
            delay = random.uniform(backoff / 2, backoff)
            failure: Exception
            try:
                response = self.http.send(request)
            except _TEMPORARY_ERRORS as error:
                failure = error
            else:
                if response.is_success:
                    return response.json()
                failure = RelayError(response)
                if response.status_code not in _TEMPORARY_STATUSES:
                    raise failure
                if (retry_after := response.headers.get("retry-after", "")).isdecimal():
                    delay += int(retry_after)
            if time.monotonic() + delay > deadline:
                raise failure
            _log.warning("%s %s is repeated in %.1f s: %r", request.method, request.url.path, delay, failure)
            time.sleep(delay)
            backoff = min(2 * backoff, 5)


def verify_webhook(secret: str, body: bytes | str, headers: Mapping[str, str]) -> Event:
    """The event in a webhook's raw body. Raises WebhookVerificationError if it is forged or five minutes old."""
    return cast(Event, Webhook(secret).verify(body, dict(headers)))

"""The synchronous client. `AsyncRelay` has the same methods."""

import math
import time
from collections.abc import Callable, Iterable, Iterator
from typing import Any, Self, cast

import httpx

from . import _calls, _many, _updates
from ._arguments import Filter, Id
from ._calls import Call, Result
from ._errors import RelayError
from ._many import KeyedSubmission, Progress
from ._problem_zip import ProblemFiles, problem_zip
from ._transport import CONNECT_SECONDS, RETRY_SECONDS, TIMEOUT_SECONDS, Request, Retries, answer_in, client_options
from ._updates import RowUpdate
from .schema import (
    AcceptedSubmission,
    CancelAnswer,
    Difference,
    Disqualification,
    DisqualificationAnswer,
    Erasure,
    Event,
    ExclusionAnswer,
    Language,
    LiveUrl,
    PreviewAnswer,
    Priority,
    PublicProblem,
    RejudgeAnswer,
    RejudgeBatch,
    ResultRow,
    Run,
    RunBody,
    SelectionBody,
    SourceSubmissionBody,
    SubmissionAnswer,
    SubmissionBody,
    SubmissionSummary,
    UploadedProblem,
    VerdictDetails,
    Verification,
    WebhookEndpoint,
)


class Relay:
    """One tenant's access.

    A try fails if the service is silent for `timeout_seconds`, plus the time that it was asked to wait, or if
    connecting takes `connect_seconds`. After temporary failures, a request is repeated for up to `retry_seconds`.
    """

    def __init__(
        self,
        url: str,
        token: str,
        *,
        retry_seconds: float = RETRY_SECONDS,
        timeout_seconds: float = TIMEOUT_SECONDS,
        connect_seconds: float = CONNECT_SECONDS,
    ) -> None:
        self.http = httpx.Client(**client_options(url, token, timeout_seconds, connect_seconds))
        self.retry_seconds = retry_seconds

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.http.close()

    def submit(self, key: Id, submission: SourceSubmissionBody | SubmissionBody) -> AcceptedSubmission:
        """Submits once per `key`, however often it is called. Derive the key from a row that you have committed."""
        return self._perform(_calls.submit(key, submission))

    def submit_many(self, submissions: Iterable[KeyedSubmission]) -> list[AcceptedSubmission | RelayError]:
        """Submits pairs of key and body in batches. Returns what `submit` would return for each, or its refusal."""
        return self._perform(_many.submit_many(submissions))

    def run(self, program: RunBody) -> Run:
        """Runs a program on your inputs or a problem's samples, and returns once it has finished or failed."""
        return self._perform(_calls.run(program))

    def start_run(self, program: RunBody, *, wait: int = 0) -> Run:
        """Starts a run, and returns it as it is after at most `wait` seconds."""
        return self._perform(_calls.start_run(program, wait))

    def wait_for_run(self, run: Run) -> Run:
        """Returns a started run once it has finished or failed."""
        return self._perform(_calls.wait_for_run(run))

    def cancel_run(self, run_id: Id) -> Run:
        """Stops a run, unless it has ended."""
        return self._perform(_calls.cancel_run(run_id))

    def problem(self, problem_id: Id, *, after: int | None = None) -> PublicProblem:
        """A problem's limits, languages and ten public cases. For more cases, pass its `next` as `after`."""
        return self._perform(_calls.problem(problem_id, after))

    def languages(self) -> list[Language]:
        """The languages that work now. It is empty if the judge does not tell."""
        return self._perform(_calls.languages())

    def upload_problem(self, problem_id: Id, files: ProblemFiles, **options: str | int | bool) -> UploadedProblem:
        """Uploads a folder, a zip, texts by file name, or pairs of input and output, named from 1. Needs an operator."""
        archive = problem_zip(files)
        return self._perform(_calls.upload_problem(problem_id, archive, options))

    def verify_problem(self, problem_id: Id, **options: str | int | bool) -> Verification:
        """Judges the problem's own solutions, and returns once that has finished. Check `passed`. Needs an operator."""
        return self._perform(_calls.verify_problem(problem_id, options))

    def submission(self, submission_id: Id, *, wait: int = 0, version: str | None = None) -> SubmissionAnswer:
        """Reads a submission; with `wait`, as soon as it changes or no longer has `version`."""
        return self._perform(_calls.submission(submission_id, wait, version))

    def wait_for_verdict(self, submission_id: Id, *, timeout: float = math.inf) -> SubmissionAnswer:
        """Returns the submission once it is judged, parked or cancelled. Raises TimeoutError after `timeout` s."""
        return self._perform(_calls.wait_for_verdict(submission_id, timeout))

    def wait_for_verdicts(
        self, submission_ids: Iterable[Id], *, timeout: float = math.inf, on_progress: Progress | None = None
    ) -> list[SubmissionSummary]:
        """Returns the submissions in the given order, once each is judged, parked or cancelled.

        `on_progress` gets how many are known to have ended, and the total. Raises TimeoutError after `timeout` s.
        """
        return self._perform(_many.wait_for_verdicts(submission_ids, timeout, on_progress))

    def submissions(self, **filters: Filter) -> Iterator[SubmissionSummary]:
        """Yields the submissions that match the filters of GET /v1/submissions, newest first. `from` is `from_`."""
        while True:
            page = self._perform(_many.submissions_page(filters))
            yield from page["items"]
            if (after := page.get("next")) is None:
                return
            filters["after"] = after

    def find(self, external_id: Id) -> SubmissionSummary | None:
        """The newest submission with this id of yours."""
        return self._perform(_calls.find(external_id))

    def cancel(self, submission_id: Id) -> CancelAnswer:
        """Withdraws a submission, but never a rejudge. The status is 409 if it has a verdict or is cancelled."""
        return self._perform(_calls.cancel(submission_id))

    def rejudge(
        self, key: Id, submission_id: Id, *, reason: str | None = None, priority: Priority | None = None
    ) -> RejudgeAnswer:
        """Starts a rejudge with the problem's current version, once per `key`. Needs an operator."""
        return self._perform(_calls.rejudge(key, submission_id, reason, priority))

    def rejudge_batch(
        self, key: Id, selection: SelectionBody, *, reason: str | None = None, priority: Priority | None = None
    ) -> RejudgeBatch:
        """Starts a rejudge of all matching submissions, once per `key`. Needs an operator."""
        return self._perform(_calls.rejudge_batch(key, selection, reason=reason, priority=priority))

    def preview_rejudge(self, selection: SelectionBody) -> PreviewAnswer:
        """Counts what `rejudge_batch` would rejudge. Needs an operator."""
        return self._perform(_calls.preview_rejudge(selection))

    def compare_rejudge(
        self,
        key: Id,
        selection: SelectionBody,
        *,
        reason: str | None = None,
        priority: Priority | None = None,
        repeat: int | None = None,
    ) -> RejudgeBatch:
        """Like `rejudge_batch`, but the verdicts stay as they are until you call `apply_rejudge`."""
        call = _calls.rejudge_batch(key, selection, reason=reason, priority=priority, repeat=repeat, shadow=True)
        return self._perform(call)

    def wait_for_rejudge(self, batch_id: Id, *, timeout: float = math.inf) -> RejudgeBatch:
        """Returns the batch once it's done, compared, paused or cancelled. Raises TimeoutError after `timeout` s."""
        return self._perform(_calls.wait_for_rejudge(batch_id, timeout))

    def rejudge_differences(self, batch_id: Id) -> list[Difference]:
        """The submissions whose verdict or score the batch has changed or would change."""
        return self._perform(_calls.rejudge_differences(batch_id))

    def apply_rejudge(self, batch_id: Id, **choice: Filter) -> RejudgeBatch:
        """Starts applying a comparison's verdicts. To choose among them, list submissions in `only` or `except_`."""
        return self._perform(_calls.apply_rejudge(batch_id, choice))

    def cancel_rejudge(self, batch_id: Id) -> RejudgeBatch:
        """Stops a batch, or discards a comparison."""
        return self._perform(_calls.cancel_rejudge(batch_id))

    def exclude(self, submission_id: Id, *, reason: str | None = None) -> ExclusionAnswer:
        """Stops counting a submission. The status is 409 if it's already excluded. Needs an operator."""
        return self._perform(_calls.exclude(submission_id, reason))

    def include(self, submission_id: Id) -> ExclusionAnswer:
        """Undoes `exclude`. The status is 409 if it isn't excluded or its user is disqualified. Needs an operator."""
        return self._perform(_calls.include(submission_id))

    def disqualify(
        self, user_id: Id, *, reason: str | None = None, dry_run: bool = False, **scope: Id
    ) -> DisqualificationAnswer:
        """Excludes a user's past and future submissions, everywhere or in one `contest_id` or `course_id`."""
        return self._perform(_calls.change_disqualification("disqualify", user_id, scope, reason, dry_run))

    def reinstate(
        self, user_id: Id, *, reason: str | None = None, dry_run: bool = False, **scope: Id
    ) -> DisqualificationAnswer:
        """Lifts the disqualification with the same `contest_id` or `course_id`. The status is 404 without one."""
        return self._perform(_calls.change_disqualification("reinstate", user_id, scope, reason, dry_run))

    def disqualifications(self) -> list[Disqualification]:
        """The disqualifications, newest first."""
        return self._perform(_calls.disqualifications())

    def erase_user(self, user_id: Id, *, dry_run: bool = False, **scope: Id) -> Erasure:
        """Erases a user for good, everywhere or in one `contest_id` or `course_id`, and waits. Needs an admin."""
        return self._perform(_calls.erase_user(user_id, scope, dry_run))

    def create_webhook(self, name: str, url: str, **settings: list[str] | int | bool) -> WebhookEndpoint:
        """Creates an endpoint. Store its `secret`, which isn't shown again. Needs an admin."""
        return self._perform(_calls.create_webhook(name, url, settings))

    def results(self, **filters: Filter) -> Iterator[ResultRow]:
        """Yields each user's results. Filters: contest_id, course_id, problem_id, user_id, to, trust_submitted_at."""
        while True:
            page = self._perform(_calls.results_page(filters))
            yield from page["items"]
            if (after := page.get("next")) is None:
                return
            filters["after"] = after

    def full_live_url(self, submission_id: Id) -> str:
        """A signed URL at which a browser can follow the submission for ten minutes."""
        return self._perform(_calls.full_live_url(str(self.http.base_url), submission_id))

    def live_url(self, submission_id: Id) -> LiveUrl:
        """The path of `full_live_url` as `url`, and its expiry. For browsers that use another address."""
        return self._perform(_calls.live_url(submission_id))

    def details(self, event: Event) -> VerdictDetails:
        """Cases, explanations and compiler message of a SubmissionJudged event; fetched unless it includes them."""
        return self._perform(_calls.details(event))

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
            page = self._perform(_calls.events_page(after, reader=reader, details=details, judging=judging))
            yield from page["items"]
            if page["next"] != after:
                after = page["next"]
                save(after)

    def update_for(self, event: Event, marker: str | None) -> RowUpdate | None:
        """What to store in your row of the event's submission, or None if the event doesn't change it.

        `marker` comes from the row's last update, and it's None at first. Keep the row locked from reading the marker
        until you've stored the update. Events can arrive in any order and any number of times.
        """
        return self._perform(_updates.update_for(event, marker))

    def _perform(self, call: Call[Result]) -> Result:
        try:
            request = next(call)
            while True:
                try:
                    answer = self._send(request)
                except RelayError as error:
                    request = call.throw(error)
                else:
                    request = call.send(answer)
        except StopIteration as end:
            return cast(Result, end.value)

    def _send(self, request: Request) -> Any:
        retries = Retries(request, self.retry_seconds)
        delay = request.pause_seconds
        while True:
            time.sleep(delay)
            prepared = retries.request.build(self.http)
            try:
                return answer_in(self.http.send(prepared))
            except (httpx.TransportError, RelayError) as failure:
                delay = retries.delay_after(failure)

"""The client for asyncio. `Relay` has the same methods."""

import asyncio
import inspect
import math
import time
from collections.abc import AsyncGenerator, Callable, Iterable
from contextlib import suppress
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


class AsyncRelay:
    """One tenant's access, for one event loop. To stop a wait or the feed, cancel its task.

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
        self.http = httpx.AsyncClient(**client_options(url, token, timeout_seconds, connect_seconds))
        self.retry_seconds = retry_seconds
        # What the last measured lookup of the host took.
        self._lookup_seconds = 0.0

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()

    async def aclose(self) -> None:
        """Closes the connections. Cancel the tasks that use this client first."""
        await self.http.aclose()

    async def submit(self, key: Id, submission: SourceSubmissionBody | SubmissionBody) -> AcceptedSubmission:
        """Submits once per `key`, however often it is called. Derive the key from a row that you have committed."""
        return await self._perform(_calls.submit(key, submission))

    async def submit_many(self, submissions: Iterable[KeyedSubmission]) -> list[AcceptedSubmission | RelayError]:
        """Submits pairs of key and body in batches. Returns what `submit` would return for each, or its refusal."""
        return await self._perform(_many.submit_many(submissions))

    async def run(self, program: RunBody) -> Run:
        """Runs a program on your inputs or a problem's samples, and returns once it has finished or failed."""
        return await self._perform(_calls.run(program))

    async def start_run(self, program: RunBody, *, wait: int = 0) -> Run:
        """Starts a run, and returns it as it is after at most `wait` seconds."""
        return await self._perform(_calls.start_run(program, wait))

    async def wait_for_run(self, run: Run) -> Run:
        """Returns a started run once it has finished or failed."""
        return await self._perform(_calls.wait_for_run(run))

    async def cancel_run(self, run_id: Id) -> Run:
        """Stops a run, unless it has ended."""
        return await self._perform(_calls.cancel_run(run_id))

    async def problem(self, problem_id: Id, *, after: int | None = None) -> PublicProblem:
        """A problem's limits, languages and ten public cases. For more cases, pass its `next` as `after`."""
        return await self._perform(_calls.problem(problem_id, after))

    async def languages(self) -> list[Language]:
        """The languages that work now. It is empty if the judge does not tell."""
        return await self._perform(_calls.languages())

    async def upload_problem(self, problem_id: Id, files: ProblemFiles, **options: str | int | bool) -> UploadedProblem:
        """Uploads a folder, a zip, texts by file name, or pairs of input and output, named from 1. Needs an operator."""
        archive = await asyncio.to_thread(problem_zip, files)
        return await self._perform(_calls.upload_problem(problem_id, archive, options))

    async def verify_problem(self, problem_id: Id, **options: str | int | bool) -> Verification:
        """Judges the problem's own solutions, and returns once that has finished. Check `passed`. Needs an operator."""
        return await self._perform(_calls.verify_problem(problem_id, options))

    async def submission(self, submission_id: Id, *, wait: int = 0, version: str | None = None) -> SubmissionAnswer:
        """Reads a submission; with `wait`, as soon as it changes or no longer has `version`."""
        return await self._perform(_calls.submission(submission_id, wait, version))

    async def wait_for_verdict(self, submission_id: Id, *, timeout: float = math.inf) -> SubmissionAnswer:
        """Returns the submission once it is judged, parked or cancelled. Raises TimeoutError after `timeout` s."""
        return await self._perform(_calls.wait_for_verdict(submission_id, timeout))

    async def wait_for_verdicts(
        self, submission_ids: Iterable[Id], *, timeout: float = math.inf, on_progress: Progress | None = None
    ) -> list[SubmissionSummary]:
        """Returns the submissions in the given order, once each is judged, parked or cancelled.

        `on_progress` gets how many are known to have ended, and the total. Raises TimeoutError after `timeout` s.
        """
        return await self._perform(_many.wait_for_verdicts(submission_ids, timeout, on_progress))

    async def submissions(self, **filters: Filter) -> AsyncGenerator[SubmissionSummary, None]:
        """Yields the submissions that match the filters of GET /v1/submissions, newest first. `from` is `from_`."""
        while True:
            page = await self._perform(_many.submissions_page(filters))
            for submission in page["items"]:
                yield submission
            if (after := page.get("next")) is None:
                return
            filters["after"] = after

    async def find(self, external_id: Id) -> SubmissionSummary | None:
        """The newest submission with this id of yours."""
        return await self._perform(_calls.find(external_id))

    async def cancel(self, submission_id: Id) -> CancelAnswer:
        """Withdraws a submission, but never a rejudge. The status is 409 if it has a verdict or is cancelled."""
        return await self._perform(_calls.cancel(submission_id))

    async def rejudge(
        self, key: Id, submission_id: Id, *, reason: str | None = None, priority: Priority | None = None
    ) -> RejudgeAnswer:
        """Starts a rejudge with the problem's current version, once per `key`. Needs an operator."""
        return await self._perform(_calls.rejudge(key, submission_id, reason, priority))

    async def rejudge_batch(
        self, key: Id, selection: SelectionBody, *, reason: str | None = None, priority: Priority | None = None
    ) -> RejudgeBatch:
        """Starts a rejudge of all matching submissions, once per `key`. Needs an operator."""
        return await self._perform(_calls.rejudge_batch(key, selection, reason=reason, priority=priority))

    async def preview_rejudge(self, selection: SelectionBody) -> PreviewAnswer:
        """Counts what `rejudge_batch` would rejudge. Needs an operator."""
        return await self._perform(_calls.preview_rejudge(selection))

    async def compare_rejudge(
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
        return await self._perform(call)

    async def wait_for_rejudge(self, batch_id: Id, *, timeout: float = math.inf) -> RejudgeBatch:
        """Returns the batch once it's done, compared, paused or cancelled. Raises TimeoutError after `timeout` s."""
        return await self._perform(_calls.wait_for_rejudge(batch_id, timeout))

    async def rejudge_differences(self, batch_id: Id) -> list[Difference]:
        """The submissions whose verdict or score the batch has changed or would change."""
        return await self._perform(_calls.rejudge_differences(batch_id))

    async def apply_rejudge(self, batch_id: Id, **choice: Filter) -> RejudgeBatch:
        """Starts applying a comparison's verdicts. To choose among them, list submissions in `only` or `except_`."""
        return await self._perform(_calls.apply_rejudge(batch_id, choice))

    async def cancel_rejudge(self, batch_id: Id) -> RejudgeBatch:
        """Stops a batch, or discards a comparison."""
        return await self._perform(_calls.cancel_rejudge(batch_id))

    async def exclude(self, submission_id: Id, *, reason: str | None = None) -> ExclusionAnswer:
        """Stops counting a submission. The status is 409 if it's already excluded. Needs an operator."""
        return await self._perform(_calls.exclude(submission_id, reason))

    async def include(self, submission_id: Id) -> ExclusionAnswer:
        """Undoes `exclude`. The status is 409 if it isn't excluded or its user is disqualified. Needs an operator."""
        return await self._perform(_calls.include(submission_id))

    async def disqualify(
        self, user_id: Id, *, reason: str | None = None, dry_run: bool = False, **scope: Id
    ) -> DisqualificationAnswer:
        """Excludes a user's past and future submissions, everywhere or in one `contest_id` or `course_id`."""
        return await self._perform(_calls.change_disqualification("disqualify", user_id, scope, reason, dry_run))

    async def reinstate(
        self, user_id: Id, *, reason: str | None = None, dry_run: bool = False, **scope: Id
    ) -> DisqualificationAnswer:
        """Lifts the disqualification with the same `contest_id` or `course_id`. The status is 404 without one."""
        return await self._perform(_calls.change_disqualification("reinstate", user_id, scope, reason, dry_run))

    async def disqualifications(self) -> list[Disqualification]:
        """The disqualifications, newest first."""
        return await self._perform(_calls.disqualifications())

    async def erase_user(self, user_id: Id, *, dry_run: bool = False, **scope: Id) -> Erasure:
        """Erases a user for good, everywhere or in one `contest_id` or `course_id`, and waits. Needs an admin."""
        return await self._perform(_calls.erase_user(user_id, scope, dry_run))

    async def create_webhook(self, name: str, url: str, **settings: list[str] | int | bool) -> WebhookEndpoint:
        """Creates an endpoint. Store its `secret`, which isn't shown again. Needs an admin."""
        return await self._perform(_calls.create_webhook(name, url, settings))

    async def results(self, **filters: Filter) -> AsyncGenerator[ResultRow, None]:
        """Yields each user's results. Filters: contest_id, course_id, problem_id, user_id, to, trust_submitted_at."""
        while True:
            page = await self._perform(_calls.results_page(filters))
            for row in page["items"]:
                yield row
            if (after := page.get("next")) is None:
                return
            filters["after"] = after

    async def full_live_url(self, submission_id: Id) -> str:
        """A signed URL at which a browser can follow the submission for ten minutes."""
        return await self._perform(_calls.full_live_url(str(self.http.base_url), submission_id))

    async def live_url(self, submission_id: Id) -> LiveUrl:
        """The path of `full_live_url` as `url`, and its expiry. For browsers that use another address."""
        return await self._perform(_calls.live_url(submission_id))

    async def details(self, event: Event) -> VerdictDetails:
        """Cases, explanations and compiler message of a SubmissionJudged event; fetched unless it includes them."""
        return await self._perform(_calls.details(event))

    async def events(
        self,
        after: str | None,
        save: Callable[[str], object],
        *,
        reader: str | None = None,
        details: bool = False,
        judging: bool = False,
    ) -> AsyncGenerator[Event, None]:
        """Yields the events after the stored cursor for ever, at least once, and waits out outages.

        `save` gets each new cursor once your loop has processed all events before it. It may be an async function. An
        expired cursor raises a RelayError with status 410.
        """
        while True:
            page = await self._perform(_calls.events_page(after, reader=reader, details=details, judging=judging))
            for event in page["items"]:
                yield event
            if page["next"] != after:
                after = page["next"]
                saving = save(after)
                if inspect.isawaitable(saving):
                    await saving

    async def update_for(self, event: Event, marker: str | None) -> RowUpdate | None:
        """What to store in your row of the event's submission, or None if the event doesn't change it.

        `marker` comes from the row's last update, and it's None at first. Keep the row locked from reading the marker
        until you've stored the update. Events can arrive in any order and any number of times.
        """
        return await self._perform(_updates.update_for(event, marker))

    async def _perform(self, call: Call[Result]) -> Result:
        try:
            request = next(call)
            while True:
                try:
                    answer = await self._send(request)
                except RelayError as error:
                    request = call.throw(error)
                else:
                    request = call.send(answer)
        except StopIteration as end:
            return cast(Result, end.value)

    async def _send(self, request: Request) -> Any:
        retries = Retries(request, self.retry_seconds)
        delay = request.pause_seconds
        while True:
            await asyncio.sleep(delay)
            prepared = retries.request.build(self.http)
            if self.http.timeout.connect is not None:
                prepared.extensions["timeout"]["connect"] = self.http.timeout.connect + self._lookup_seconds
            try:
                return answer_in(await self._send_cancellably(prepared))
            except (httpx.TransportError, RelayError) as failure:
                delay = retries.delay_after(failure)
                if isinstance(failure, httpx.ConnectTimeout):
                    await self._measure_lookup(prepared.url.host)

    async def _measure_lookup(self, host: str) -> None:
        """The asynchronous httpx counts the lookup as connecting, so a slow name server would fail every try."""
        began = time.monotonic()
        with suppress(OSError):
            async with asyncio.timeout(self.http.timeout.read):
                await asyncio.get_running_loop().getaddrinfo(host, None)
        self._lookup_seconds = time.monotonic() - began

    async def _send_cancellably(self, request: httpx.Request) -> httpx.Response:
        """httpx connects through anyio, whose older versions lose a cancellation that arrives with the connection."""
        sending = asyncio.create_task(self.http.send(request))
        try:
            return await asyncio.shield(sending)
        finally:
            while sending.cancel():
                await asyncio.wait([sending], timeout=0.05)

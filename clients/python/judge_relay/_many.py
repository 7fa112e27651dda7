"""The calls that submit, list and await many submissions with few requests. Nothing here does I/O."""

import math
import re
import time
from collections import deque
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from typing import Any, cast

import httpx

from ._arguments import Id, id_text
from ._calls import UNFINISHED, Call, submission
from ._errors import RelayError
from ._filters import require_values
from ._transport import Batch, Request, encoded
from .schema import (
    AcceptedSubmission,
    BatchAnswer,
    BatchItemAnswer,
    SourceSubmissionBody,
    SubmissionBody,
    SubmissionList,
    SubmissionSummary,
)

KeyedSubmission = tuple[Id, SourceSubmissionBody | SubmissionBody]
Progress = Callable[[int, int], object]

# The service takes more, but it commits a batch within a time limit, and proxies often refuse a body above 1 MiB.
_BATCH_ITEMS = 100
_BATCH_BYTES = 1_000_000
_PAGE_ITEMS = 200
_PROGRESS_SECONDS = 3
# After so many reads without news, all pages are read again, so that a slow submission hides no other's progress.
_IDLE_READS = 10


def submit_many(submissions: Iterable[KeyedSubmission]) -> Call[list[AcceptedSubmission | RelayError]]:
    unsent = deque(encoded({**body, "idempotency_key": key}) for key, body in submissions)
    outcomes: list[AcceptedSubmission | RelayError] = []
    while unsent:
        items = _next_batch(unsent)
        try:
            answer: BatchAnswer = yield Batch("POST", "/v1/submissions:batch", items=items)
            answered = [_outcome(item) for item in answer["items"]]
        except RelayError as error:
            # An item that is too large for any batch is sent alone.
            if len(items) > 1 or not error.is_refusal:
                raise
            answered = [error]
        for outcome in answered:
            unsent.popleft()
            outcomes.append(outcome)
    return outcomes


def _next_batch(unsent: Iterable[bytes]) -> list[bytes]:
    items: list[bytes] = []
    size = 0
    for item in unsent:
        size += len(item)
        if items and (len(items) == _BATCH_ITEMS or size > _BATCH_BYTES):
            break
        items.append(item)
    return items


def _outcome(item: BatchItemAnswer) -> AcceptedSubmission | RelayError:
    """What `submit` would have returned or raised."""
    if accepted := item.get("submission"):
        return accepted
    problem = item.get("problem")
    for field in problem.get("problems", []) if problem else []:
        # The caller does not know the item's place in its batch.
        field["path"] = re.sub(r"^\$\.items\[\d+\]", "$", field["path"])
    headers = {"content-type": "application/problem+json"}
    return RelayError(httpx.Response(item["status"], headers=headers, json=problem))


def submissions_page(filters: Mapping[str, Any]) -> Call[SubmissionList]:
    require_values(filters)
    # A query cannot hold an empty list, and without the filter everything would match.
    if any(value in ([], ()) for value in filters.values()):
        return {"items": []}
    query = {name.removesuffix("_"): value for name, value in filters.items()}
    return cast(SubmissionList, (yield Request("GET", "/v1/submissions", {"limit": _PAGE_ITEMS, **query})))


@dataclass(frozen=True)
class _Group:
    """Submissions that one request has read, newest first. `after` is the cursor of their page."""

    after: str | None
    by_id: dict[str, SubmissionSummary]


def wait_for_verdicts(
    submission_ids: Iterable[Id], timeout: float, on_progress: Progress | None
) -> Call[list[SubmissionSummary]]:
    """Reads all submissions once, and then only the oldest page that has unfinished ones, until none is left."""
    deadline = time.monotonic() + timeout
    ids = [id_text("each ID", one) for one in submission_ids]
    total = len(set(ids))
    ended: dict[str, SubmissionSummary] = {}
    stack: list[tuple[str | None, list[str]]] = [(None, ids)] if ids else []
    idle_reads = 0
    while stack:
        ended_before = len(ended)
        awaited = None
        for group in (yield from _read(*stack.pop())):
            ended |= {key: one for key, one in group.by_id.items() if one["state"] not in UNFINISHED}
            if unfinished := [key for key in group.by_id if key not in ended]:
                stack.append((group.after, unfinished))
                # The newest of a page is likely to end last.
                awaited = unfinished[0]
        idle_reads = idle_reads + 1 if len(ended) == ended_before else 0
        if idle_reads == _IDLE_READS:
            stack = [(None, [key for key in ids if key not in ended])]
            idle_reads = 0
        if on_progress:
            on_progress(len(ended), total)
        if awaited:
            left = deadline - time.monotonic()
            if left <= 0:
                raise TimeoutError(f"submission {awaited} has no verdict after {timeout} s")
            yield from submission(awaited, math.ceil(min(left, _PROGRESS_SECONDS)), version=None)
    return [ended[key] for key in ids]


def _read(after: str | None, ids: list[str]) -> Call[list[_Group]]:
    """Finds submissions in the list, which has no filter for ids, for as long as that can save requests."""
    missing = set(ids)
    oldest = min(missing)
    groups = []
    useless_pages = 0
    while len(missing) > useless_pages + 1:
        page = yield from submissions_page({"after": after})
        found = {one["id"]: one for one in page["items"] if one["id"] in missing}
        groups.append(_Group(after, found))
        missing.difference_update(found)
        useless_pages += not found
        after = page.get("next")
        # Ids sort by time.
        if after is None or any(one["id"] < oldest for one in page["items"]):
            break
    # These lie far back, or are in no list, like a shadow. An unknown id raises here.
    for key in sorted(missing, reverse=True):
        groups.append(_Group(None, {key: (yield from submission(key, wait=0, version=None))}))
    return groups

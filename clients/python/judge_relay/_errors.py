"""The exception for an error answer."""

import re
from typing import Any

import httpx


class RelayError(Exception):
    """An error answer. `problem` is its problem document, or empty if a proxy answered."""

    def __init__(self, response: httpx.Response) -> None:
        self.status = response.status_code
        retry_after = response.headers.get("retry-after", "")
        self.retry_after = int(retry_after) if retry_after.isdecimal() else None
        is_problem = response.headers.get("content-type") == "application/problem+json"
        self.problem: dict[str, Any] = response.json() if is_problem else {}
        rules = "; ".join(f"{field['path']} {field['rule']}" for field in self.problem.get("problems", []))
        reason = rules or self.problem.get("detail") or response.reason_phrase
        super().__init__(f"judge-relay answered {self.status}: {reason}")

    @property
    def is_refusal(self) -> bool:
        """Whether the fault is in this request's content, so that other requests can still succeed."""
        return self.status in {409, 413, 422}


def refuse_half_characters(field: str, value: object) -> None:
    """Refuses a text with half of a surrogate pair, as the service does in JSON. A URL or a zip cannot carry one."""
    if isinstance(value, str) and re.search("[\ud800-\udfff]", value):
        rule = "must not have half of a surrogate pair; remove it, or do not cut the text within a character"
        problem = {"status": 422, "problems": [{"path": field, "rule": rule}]}
        error = RelayError(httpx.Response(422, headers={"content-type": "application/problem+json"}, json=problem))
        error.args = (f"the request was not sent: {field} {rule}",)
        raise error

"""How both clients send a request: its time limits and its retry rules. Nothing here does I/O."""

import logging
import math
import random
import time
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

import httpx

from ._errors import RelayError

RETRY_SECONDS = 60
TIMEOUT_SECONDS = 15
# A load balancer may choose a dead replica. The next try gets another chance.
CONNECT_SECONDS = 2

_TEMPORARY_STATUSES = {408, 429, 500, 502, 503, 504}
_TEMPORARY_ERRORS = (httpx.TimeoutException, httpx.NetworkError, httpx.RemoteProtocolError, httpx.ProxyError)
_log = logging.getLogger("judge_relay")


def client_options(url: str, token: str, timeout_seconds: float, connect_seconds: float) -> dict[str, Any]:
    """The arguments of an httpx client."""
    timeout = _limit("timeout_seconds", timeout_seconds)
    connect = _limit("connect_seconds", min(connect_seconds, timeout_seconds))
    return {
        "base_url": url,
        "headers": {"Authorization": f"Bearer {token.strip()}"},
        "timeout": httpx.Timeout(timeout, connect=connect),
        # Each wait holds a connection. With httpx's limit, 100 waits would block every other request.
        "limits": httpx.Limits(max_connections=None, max_keepalive_connections=20),
    }


def _limit(name: str, seconds: float) -> float | None:
    if not seconds > 0:
        raise ValueError(f"{name} must be above 0, not {seconds}; pass math.inf for no limit")
    return None if math.isinf(seconds) else seconds


@dataclass(frozen=True)
class Request:
    """A request to the service. Query parameters that are None are left out."""

    method: str
    path: str
    query: Mapping[str, Any] = field(default_factory=dict)
    headers: Mapping[str, str] | None = None
    json: object = None
    content: bytes | None = None
    # The time that the request may take in addition to the client's timeout and its own parameter `wait`.
    extra_seconds: float = 0
    outlasts_outages: bool = False

    def build(self, http: httpx.Client | httpx.AsyncClient) -> httpx.Request:
        query = {name: value for name, value in self.query.items() if value is not None}
        extension = self.extra_seconds + query.get("wait", 0)
        timeout = httpx.Timeout(http.timeout)
        if timeout.read is not None:
            timeout.read += extension
        if timeout.write is not None:
            timeout.write += extension
        return http.build_request(
            self.method,
            self.path,
            params=query,
            headers=self.headers,
            json=self.json,
            content=self.content,
            timeout=timeout,
        )


def answer_in(response: httpx.Response) -> Any:
    """The JSON of a successful response."""
    if not response.is_success:
        raise RelayError(response)
    return response.json()


class Retries:
    """Decides whether and when one request is repeated."""

    def __init__(self, request: Request, retry_seconds: float) -> None:
        self._request = request
        self._deadline = math.inf if request.outlasts_outages else time.monotonic() + retry_seconds
        self._backoff = 0.2

    def delay_after(self, failure: Exception) -> float:
        """The seconds until the next try. Raises the failure if there is no next try."""
        delay = random.uniform(self._backoff / 2, self._backoff)
        self._backoff = min(2 * self._backoff, 5)
        if isinstance(failure, RelayError) and failure.status in _TEMPORARY_STATUSES:
            delay += failure.retry_after or 0
        elif not isinstance(failure, _TEMPORARY_ERRORS):
            raise failure
        if time.monotonic() + delay > self._deadline:
            raise failure
        _log.warning("%s %s is repeated in %.1f s: %r", self._request.method, self._request.path, delay, failure)
        return delay

"""The pytest fixtures of the Python package, which pytest must find by itself."""

import pytest
import redis
from judge_relay import Relay, RelayError
from judge_relay.testing import Installation, Tenant

PROGRAM = {"problem_id": "triple", "user_id": "ann", "language": "python"}


@pytest.mark.parametrize(("source", "verdict"), [("print(42)", "accepted"), ("print(41)", "wrong_answer")])
def test_each_test_starts_empty(relay: Relay, relay_tenant: Tenant, source: str, verdict: str) -> None:
    with Relay(relay_tenant.url, relay_tenant.client_token) as site:
        assert "python" in [language["name"] for language in site.languages()]
        assert list(site.submissions()) == []
        with pytest.raises(RelayError, match="404"):
            site.problem("triple")
        relay.upload_problem("triple", [("14", "42")])
        submission = site.submit("same-key", PROGRAM | {"source": source})
        event = next(site.events(None, lambda _: None))
        assert (event["aggregate_id"], event["data"]["verdict"]) == (submission["id"], verdict)


def test_redis_py_takes_the_url(relay_installation: Installation) -> None:
    with redis.from_url(relay_installation.redis_url) as server:
        assert server.ping()


def test_a_failed_start_says_why() -> None:
    with pytest.raises(FileNotFoundError, match="PATH"):
        Installation("./missing")
    with pytest.raises(RuntimeError, match="code 1 before it was ready"):
        Installation("false")

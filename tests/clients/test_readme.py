"""The FastAPI app in the README of the Python package, against a running service."""

import json
import os
import re
import socket
import sys
import unittest
import uuid
from datetime import UTC, datetime, timedelta
from pathlib import Path
from types import ModuleType
from unittest import mock

import httpx
from judge_relay import AsyncRelay, sign_webhook

README = Path("../../clients/python/README.md").read_text()
BLOCKS = re.findall(r"```python\n(.*?)```", README, re.DOTALL)
SECRET = "whsec_" + "A" * 32


class App(unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        self.site = mock.AsyncMock()
        self.enterContext(mock.patch.dict(os.environ, WEBHOOK_SECRET=SECRET))
        sys.modules["my_site"] = self.site
        self.readme = ModuleType("readme")
        exec("\n".join(block for block in BLOCKS if "@app." in block), vars(self.readme))  # noqa: S102
        self.relay = await self.enterAsyncContext(self.readme.relay)
        transport = httpx.ASGITransport(self.readme.app)
        self.client = await self.enterAsyncContext(httpx.AsyncClient(transport=transport, base_url="http://site"))

    async def submit(self, verdict: str) -> str:
        body = json.loads(Path("../../docs/examples/submission.json").read_text())
        body["request"]["judge"]["user"]["source"]["content"] = f"// verdict: {verdict}"
        return (await self.relay.submit(uuid.uuid4().hex, body))["id"]

    async def test_verdict(self) -> None:
        response = await self.client.get(f"/verdicts/{await self.submit('wrong_answer')}")
        self.assertEqual(response.json(), {"state": "judged", "verdict": "wrong_answer"})

    async def test_unknown_ids(self) -> None:
        for unknown in [uuid.uuid4(), "4711", "%2E", "判"]:
            self.assertEqual((await self.client.get(f"/verdicts/{unknown}")).status_code, 404, unknown)

    async def test_no_verdict(self) -> None:
        submission = await self.submit("never")
        wait = self.relay.wait_for_verdict
        with mock.patch.object(self.relay, "wait_for_verdict", lambda id, timeout: wait(id, timeout=0)):
            self.assertEqual((await self.client.get(f"/verdicts/{submission}")).status_code, 504)
        await self.relay.cancel(submission)
        response = await self.client.get(f"/verdicts/{submission}")
        self.assertEqual(response.json(), {"state": "cancelled", "verdict": None})

    async def test_outage_and_wrong_token(self) -> None:
        not_listening = self.enterContext(socket.socket())
        not_listening.bind(("127.0.0.1", 0))
        for url in [f"http://127.0.0.1:{not_listening.getsockname()[1]}", os.environ["RELAY"]]:
            relay = AsyncRelay(url, "wrong", retry_seconds=0, timeout_seconds=120, connect_seconds=120)
            self.readme.relay = await self.enterAsyncContext(relay)
            with self.assertLogs(level="ERROR"):
                self.assertEqual((await self.client.get(f"/verdicts/{uuid.uuid4()}")).status_code, 503)

    async def test_webhooks(self) -> None:
        body = '{"id": "1"}'
        signed = sign_webhook(SECRET, body)
        stale = sign_webhook(SECRET, body, at=datetime.now(UTC) - timedelta(minutes=6))
        malformed = [
            signed | {name: value}
            for name in ["webhook-signature", "webhook-timestamp"]
            for value in ["", "v1", "v1,a", b"v1,\xff", "9" * 30]
        ]
        for headers in [{}, sign_webhook(SECRET, body + " "), stale, *malformed]:
            response = await self.client.post("/webhook", content=body, headers=headers)
            self.assertEqual(response.status_code, 400, headers)
        self.assertEqual((await self.client.post("/webhook", content=body, headers=signed)).status_code, 204)
        self.site.apply_once.assert_awaited_once_with({"id": "1"})

"""Typed events and signed webhooks in Python. `run` also gives this file to the type checker."""

import json
import os
import re
import unittest
from datetime import UTC, datetime, timedelta, timezone
from pathlib import Path
from typing import Any, assert_type

from judge_relay import (
    AsyncRelay,
    Event,
    SubmissionState,
    Verdict,
    WebhookVerificationError,
    payload_of,
    sign_webhook,
    verify_webhook,
)
from judge_relay.schema import SubmissionJudgedData, SubmissionParkedData

MANUAL = Path("../../docs/guides/webhooks.md").read_text()
SECRET = re.findall(r"`(whsec_\w+=*)`", MANUAL)[0]
BODY = re.findall(r'^\{"id".*', MANUAL, re.MULTILINE)[0]


class Events(unittest.IsolatedAsyncioTestCase):
    async def test_a_verdict_arrives_with_its_type(self) -> None:
        body = json.loads(Path("../../docs/examples/submission.json").read_text())
        async with AsyncRelay(os.environ["RELAY"], os.environ["TOKEN"]) as relay:
            made = await relay.submit("python-asyncio", body)
            submission = await relay.wait_for_verdict(made["id"], timeout=120)
            self.assertEqual(submission["state"], SubmissionState.JUDGED)
            async for event in relay.events(None, lambda _: None):
                if event["aggregate_id"] == made["id"]:
                    break
            self.assertIsNone(payload_of(event, SubmissionParkedData))
            judged = payload_of(event, SubmissionJudgedData)
            assert judged
            assert_type(judged["excluded"], bool)
            self.assertTrue(judged["verdict"] == Verdict.ACCEPTED)
            self.assertEqual((await relay.details(event))["cases"], submission["cases"])

    def test_unknown_names_arrive(self) -> None:
        body = BODY.replace("accepted", "of_a_later_version")
        event = verify_webhook(SECRET, body, sign_webhook(SECRET, body))
        assert_type(event["data"], dict[str, Any])
        judged = payload_of(event, SubmissionJudgedData)
        assert judged
        self.assertEqual(assert_type(judged["verdict"], str), "of_a_later_version")
        event["type"] = "OfTheSite"
        self.assertIsNone(payload_of(event, SubmissionJudgedData))
        self.assertRaisesRegex(TypeError, "not a payload", payload_of, event, Event)

    def test_a_signature_is_that_of_the_manual(self) -> None:
        at = datetime.fromtimestamp(1896091201, timezone(timedelta(hours=8)))
        for name, value in sign_webhook(SECRET, BODY, at=at).items():
            self.assertIn(f"\n{name}: {value}\n", MANUAL)

    def test_any_body_can_be_signed(self) -> None:
        self.assertEqual(verify_webhook(SECRET, "[]", sign_webhook(SECRET, "[]")), [])
        old = sign_webhook(SECRET, b"\xff", at=datetime.now(UTC) - timedelta(hours=1))
        self.assertRaisesRegex(WebhookVerificationError, "too old", verify_webhook, SECRET, b"\xff", old)

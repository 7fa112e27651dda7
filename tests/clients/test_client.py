"""The generated Python client and psycopg against a running service."""

import json
import os
import time
import unittest
import uuid
from pathlib import Path

import psycopg
from psycopg.types.json import Json, Jsonb

from generated.relay import AuthenticatedClient, models
from generated.relay.api.events import create_event
from generated.relay.api.submissions import (
    batch_submissions,
    create_submission,
    get_results_csv,
    get_submission,
    list_submissions,
)

CLIENT = AuthenticatedClient(os.environ["RELAY"], os.environ["TOKEN"], raise_on_unexpected_status=True)


def submission(user: str, source: str) -> models.SubmissionBody:
    example = json.loads(Path("../../docs/examples/submission.json").read_text())
    request = models.JudgeRequest.from_dict(example["request"])
    request.judge.user.source.content = source
    return models.SubmissionBody(problem_id="1000", user_id=user, request=request)


class GeneratedClient(unittest.TestCase):
    def test_submit_read_and_list(self) -> None:
        body = submission("python", "// verdict: wrong_answer")
        made = create_submission.sync(client=CLIENT, body=body, idempotency_key="python")
        deadline = time.monotonic() + 120
        while (read := get_submission.sync(made.id, client=CLIENT)).state != "judged":
            self.assertLess(time.monotonic(), deadline, read)
            time.sleep(0.05)
        self.assertEqual(read.verdict, "wrong_answer")
        self.assertEqual([item.id for item in list_submissions.sync(client=CLIENT, user_id="python").items], [made.id])

        item = models.BatchItemBody.from_dict(body.to_dict() | {"idempotency_key": "python"})
        again = batch_submissions.sync(client=CLIENT, body=models.BatchBody([item])).items[0].submission
        self.assertEqual((again.id, again.state), (made.id, "judged"))
        body.user_id = "another"
        self.assertEqual(create_submission.sync(client=CLIENT, body=body, idempotency_key="python").status, 409)
        for external_id in ("none", ["none", "neither"]):
            self.assertEqual(list_submissions.sync(client=CLIENT, external_id=external_id).items, [])

    def test_csv_is_text(self) -> None:
        # With `format: binary`, this client would fail, and so would the generated clients for Spring.
        self.assertIn('"user_id","user_name",', get_results_csv.sync(client=CLIENT))


class Psycopg(unittest.TestCase):
    def setUp(self) -> None:
        self.database = psycopg.connect(os.environ["DATABASE_URL"], autocommit=True)
        self.addCleanup(self.database.close)

    def test_typed_arguments_give_the_same_submission_as_http(self) -> None:
        call = "select enqueue(%s, %s, %s, %s, external_id => %s, contest_id => %s, course_id => %s)"
        for key, (wrap, source) in enumerate([(Jsonb, "// 中文"), (Json, "\0"), (json.dumps, "\0😀")]):
            body = submission("70000", source)
            body.external_id, body.scope = str(2**40), models.Scope(contest="007")
            made = create_submission.sync(client=CLIENT, body=body, idempotency_key=str(key))
            arguments = [wrap(body.request.to_dict()), 70000, 1000, key, 2**40, "007", None]
            self.assertEqual(self.database.execute(call, arguments).fetchone(), (made.id,))

    def test_refusals_have_the_documented_codes(self) -> None:
        for wrap, source, code in [(Json, "\ud83d", "22023"), (Jsonb, "\ud83d", "22P02"), (Jsonb, "\0", "22P05")]:
            with self.assertRaises(psycopg.Error) as raised:
                self.database.execute(
                    "select enqueue(%s, 1, 1, 'x')", [wrap(submission("1", source).request.to_dict())]
                )
            self.assertEqual(raised.exception.sqlstate, code)

    def test_publish_takes_typed_arguments(self) -> None:
        call = "select publish('order', %s, 'Paid', %s, schema_version => %s, idempotency_key => %s)"
        for order in [7, 2**40, "007", uuid.uuid4()]:
            payload = models.OwnEventBodyPayload.from_dict({"by": "中文"})
            body = models.OwnEventBody(
                aggregate_type="order", aggregate_id=str(order), event_type="Paid", payload=payload, schema_version=2
            )
            made = create_event.sync(client=CLIENT, body=body, idempotency_key=str(order))
            for wrap in [Jsonb, Json, json.dumps]:
                arguments = [order, wrap(payload.to_dict()), 2, str(order)]
                self.assertEqual(self.database.execute(call, arguments).fetchone(), (made.id,))

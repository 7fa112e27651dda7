"""Real bodies and answers against the schemas of the OpenAPI document."""

import io
import json
import os
import unittest
import uuid
import zipfile
from pathlib import Path
from typing import Any

import httpx
from jsonschema import Draft202012Validator

DOCUMENT = json.loads(Path("generated/openapi.json").read_text())
EXAMPLE = json.loads(Path("../../docs/examples/submission.json").read_text())
HTTP = httpx.Client(
    base_url=os.environ["RELAY"], headers={"Authorization": f"Bearer {os.environ['TOKEN']}"}, timeout=60
)


class Schemas(unittest.TestCase):
    def check(self, what: str, value: Any, content: dict[str, Any]) -> None:
        validator = Draft202012Validator(content["schema"] | {"components": DOCUMENT["components"]})
        with self.subTest(what):
            self.assertFalse([f"{error.json_path}: {error.message}" for error in validator.iter_errors(value)])

    def call(self, method: str, path: str, body: Any = None, **parameters: str) -> Any:
        operation = DOCUMENT["paths"][path][method]
        answer = HTTP.request(
            method, path.format(**parameters), json=body, headers={"Idempotency-Key": uuid.uuid4().hex}
        )
        if body is not None:
            self.check(f"body of {path}", body, operation["requestBody"]["content"]["application/json"])
            self.assertTrue(answer.is_success, answer.text)
        self.assertIn(str(answer.status_code), operation["responses"], path)
        kind = answer.headers.get("content-type", "")
        if not kind.endswith("json"):
            return None
        self.check(f"{method} {path}", answer.json(), operation["responses"][str(answer.status_code)]["content"][kind])
        return answer.json()

    def upload(self, problem_id: str) -> None:
        with zipfile.ZipFile(content := io.BytesIO(), "w") as files:
            files.writestr("1.in", "1")
            files.writestr("1.out", "1")
        answer = HTTP.put(f"/v1/admin/problems/{problem_id}", content=content.getvalue())
        documented = DOCUMENT["paths"]["/v1/admin/problems/{problem_id}"]["put"]["responses"]["201"]
        self.check("upload", answer.json(), documented["content"]["application/json"])

    def test_every_route_answers_as_documented(self) -> None:
        self.call("post", "/v1/submissions", EXAMPLE)
        self.call("post", "/v1/submissions:batch", {"items": [EXAMPLE | {"idempotency_key": "schemas"}]})
        self.upload("schemas")
        short = {"problem_id": "schemas", "user_id": "u", "language": "cpp", "source": "// verdict: accepted"}
        self.call("post", "/v1/submissions", short)
        self.call("post", "/v1/submissions:batch", {"items": [short | {"idempotency_key": "schemas-short"}]})
        self.call("post", "/v1/admin/tokens", {"name": "schemas", "role": "viewer"})
        hook = {"name": "schemas", "url": os.environ["RELAY"] + "/healthz", "event_types": ["Unused"]}
        self.call("post", "/v1/admin/webhooks", hook)
        self.call("post", "/v1/admin/webhooks/{name}:repeat", {"selection": {"state": "parked"}}, name="schemas")
        self.call("post", "/v1/admin/webhooks/{name}:discard", {"selection": {"state": "parked"}}, name="schemas")
        judged = HTTP.get("/v1/submissions?state=judged").json()["items"][-1]["id"]
        for dry_run in (True, False):
            common = {"selection": {"ids": [judged]}, "dry_run": dry_run}
            self.call("post", "/v1/admin/submissions:cancel", common)
            self.call(
                "post",
                "/v1/admin/rejudge-batches",
                common | {"patch": {"limits": {"user": {"runtime": {"cpuTime": 2000}}}}},
            )
            self.call("post", "/v1/admin/event-replays", common)

        # Reads first. A route with a parameter gets the first item of its list; a route that needs a body answers with a problem.
        routes = [(method, path) for path, item in DOCUMENT["paths"].items() for method in item]
        for method, path in sorted(routes, key=lambda route: route[0] != "get"):
            if path.startswith("/heng/"):
                continue
            item = {"event_id": judged, "name": "nobody"}
            if "{" in path:
                item |= next(iter(HTTP.get(path.split("/{")[0]).json().get("items", [])), {})
            known = {"id": item.get("id") or item["event_id"], "name": item["name"]}
            self.call(method, path, **known, generation="1", number="1", problem_id="schemas")

    def test_every_event_of_a_submission_has_the_documented_payload(self) -> None:
        HTTP.get("/v1/events?judging=true")
        judged = self.call("post", "/v1/submissions", EXAMPLE)["id"]
        while HTTP.get(f"/v1/submissions/{judged}?wait=30").json()["state"] != "judged":
            pass
        self.call("post", "/v1/admin/submissions:exclude", {"selection": {"ids": [judged]}})
        cursor, seen = "", set[str]()
        while not seen >= {"SubmissionJudging", "SubmissionJudged", "SubmissionParked", "SubmissionCancelled"}:
            page = HTTP.get("/v1/events", params={"judging": "true", "after": cursor, "wait": 50}).json()
            self.assertTrue(page["items"], f"only {seen}")
            cursor = page["next"]
            for event in (item for item in page["items"] if item["aggregate_type"] == "submission"):
                seen.add(kind := event["type"])
                body = DOCUMENT["webhooks"][kind]["post"]["requestBody"]
                self.check(kind, event, body["content"]["application/json"])
                fields = DOCUMENT["components"]["schemas"][f"{kind}Data"]["properties"]
                self.assertLessEqual(event["data"].keys(), fields.keys())

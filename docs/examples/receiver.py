"""Receives webhooks on 127.0.0.1 and prints each verdict once: WEBHOOK_SECRET=whsec_... python3 receiver.py PORT"""

import base64
import hmac
import json
import os
import sys
import time
from http.server import BaseHTTPRequestHandler, HTTPServer

KEY = base64.b64decode(os.environ["WEBHOOK_SECRET"].removeprefix("whsec_"))
# A real backend stores each id in its database, in the same transaction as the verdict.
seen: set[str] = set()


class Receiver(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers.get("content-length", "0")))
        if not self.is_signed(body):
            self.send_error(401)
            return
        event = json.loads(body)
        if event["type"] == "SubmissionJudged" and event["id"] not in seen:
            seen.add(event["id"])
            data = event["data"]
            print(data["user_id"], data["verdict"], data.get("score"), "generation", data["generation"], flush=True)
        self.send_response_only(204)
        self.end_headers()

    def is_signed(self, body: bytes) -> bool:
        timestamp = self.headers.get("webhook-timestamp", "0")
        signed = f"{self.headers['webhook-id']}.{timestamp}.".encode() + body
        expected = b"v1," + base64.b64encode(hmac.digest(KEY, signed, "sha256"))
        signatures = self.headers.get("webhook-signature", "").encode().split()
        is_genuine = any(hmac.compare_digest(expected, signature) for signature in signatures)
        return is_genuine and abs(time.time() - int(timestamp)) < 300


HTTPServer(("127.0.0.1", int(sys.argv[1])), Receiver).serve_forever()

"""A `judge-relay up` of its own for the test of an example site."""

import contextlib
import os
import socket
import subprocess
import tempfile
import time
import unittest
from collections.abc import Callable
from pathlib import Path

from judge_relay import Relay

LIMIT_SECONDS = 300
# The kernel gives out ports from 32768, and `judge-relay up` gives its stores ports from 20000.
PORTS = range(12_000, 20_000)
STEPS = iter(range(len(PORTS)))


def free_port() -> int:
    """Returns another port at each call."""
    for step in STEPS:
        port = PORTS[(os.getpid() + step) % len(PORTS)]
        with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", port)):
            return port
    message = f"no port in {PORTS} is free"
    raise OSError(message)


def stop(process: subprocess.Popen[bytes]) -> None:
    process.terminate()
    process.wait(LIMIT_SECONDS)


class Installation(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        # Root's PostgreSQL runs as another user.
        self.folder.chmod(0o711)
        address = f"127.0.0.1:{free_port()}"
        self.postgres_port = free_port()
        inherited = ["PATH", "PYTHONPATH", "TMPDIR", "JUDGER_ISOLATION", "JUDGER_ONLY_LANGUAGES"]
        self.variables = {name: os.environ[name] for name in inherited if name in os.environ} | {
            "JUDGE_RELAY_DATA": f"{self.folder}/relay",
            "JUDGE_RELAY_LISTEN": address,
            "JUDGE_RELAY_POSTGRES_PORT": str(self.postgres_port),
            "JUDGE_RELAY_STORE_TIMEOUT_FACTOR": "10",
            "RELAY": f"http://{address}",
        }
        self.start_service()
        self.variables["TOKEN"] = self.command("bash", "-c", 'source "$JUDGE_RELAY_DATA/env.sh" && echo "$TOKEN"')
        self.relay = self.enterContext(Relay(self.variables["RELAY"], self.variables["TOKEN"]))

    def start_service(self) -> None:
        self.service = self.start("until Ctrl-C", "judge-relay", "up")

    def start(self, awaited_log: str, *command: str | Path) -> subprocess.Popen[bytes]:
        with tempfile.NamedTemporaryFile(dir=self.folder, delete=False) as output:
            process = subprocess.Popen(command, env=self.variables, stderr=output)
        self.addCleanup(stop, process)
        log = Path(output.name)
        self.until(lambda: awaited_log in log.read_text() or process.poll() is not None, True)
        self.assertIsNone(process.poll(), log.read_text())
        return process

    def command(self, *command: str | Path) -> str:
        return subprocess.check_output(command, env=self.variables, text=True, timeout=LIMIT_SECONDS).strip()

    def until(self, read: Callable[[], object], expected: object) -> None:
        deadline = time.monotonic() + LIMIT_SECONDS
        while (found := read()) != expected and time.monotonic() < deadline:
            time.sleep(0.1)
        self.assertEqual(found, expected)

"""A disposable installation with real judging, for a site's tests."""

import json
import os
import subprocess
import uuid
from dataclasses import dataclass, field
from typing import Self

from ._relay import Relay


@dataclass(frozen=True)
class Tenant:
    """An empty site in an installation. It can't see the problems, submissions or events of any other."""

    name: str
    url: str
    client_token: str = field(repr=False)
    """For the site itself."""
    admin_token: str = field(repr=False)
    """For what its staff would do, such as uploading problems and adding webhooks."""


class Installation:
    """Starts `judge-relay up --disposable` and waits until it's ready. It also stops when this process ends."""

    def __init__(self, program: str | os.PathLike[str] = "judge-relay") -> None:
        try:
            self._process = subprocess.Popen(
                [program, "up", "--disposable"], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE
            )
        except FileNotFoundError:
            message = f"{program} wasn't found; install the judge-relay program and add its folder to PATH"
            raise FileNotFoundError(message) from None
        try:
            access = self._read_access()
        except BaseException:
            self.stop()
            raise
        self.url = access["url"]
        self.admin_token = access["admin_token"]
        self.client_token = access["client_token"]
        self.database_url = access["database_url"]
        self.redis_url = access["redis_url"]

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def new_tenant(self) -> Tenant:
        """Creates a tenant. Use one for each test."""
        name = f"test-{uuid.uuid4().hex}"
        with Relay(self.url, self.admin_token) as administrator:

            def make_token(role: str) -> str:
                body = {"name": f"{name}-{role}", "role": role, "tenant": name}
                response = administrator.http.post("/v1/admin/tokens", json=body, timeout=60)
                return str(response.raise_for_status().json()["token"])

            return Tenant(name, self.url, make_token("client"), make_token("admin"))

    def stop(self) -> None:
        """Returns when the installation has ended and deleted its data."""
        self._process.terminate()
        self._process.wait()

    def _read_access(self) -> dict[str, str]:
        assert self._process.stdout is not None
        with self._process.stdout as output:
            line = output.readline()
        if not line:
            message = f"judge-relay exited with code {self._process.wait()} before it was ready; see standard error"
            raise RuntimeError(message)
        access: dict[str, str] = json.loads(line)
        return access

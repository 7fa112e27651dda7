"""Sends a version of a problem to the service, and checks that it goes live only if it should."""

from comparisons import source_of
from installation import Json, ServiceError, Tenant, until, zipped
from steps import GROUPS, Push

CHECKER = """#include <stdio.h>
int main(int count, char **paths) { return fgetc(fopen(paths[2], "r")) != 'r'; }
"""
UNFINISHED = "urn:judge-relay:trial-unfinished"


def files_of(push: Push) -> dict[str, str]:
    version = push.version
    files: dict[str, str] = {}
    for folder, case in zip(GROUPS, version.cases, strict=False):
        files |= {f"{folder}/1.in": f"{case}\n", f"{folder}/1.out": "right\n"}
    if version.model_solution is not None:
        files["submissions/accepted/model.c"] = source_of(version.model_solution)
    if version.has_checker or push.is_broken:
        files["check.c"] = source_of(None) if push.is_broken else CHECKER
    return files


def options_of(push: Push) -> Json:
    version = push.version
    points = str(version.points or "none")
    if isinstance(version.points, tuple):
        points = ",".join(f"{folder}/*={worth}" for folder, worth in zip(GROUPS, version.points, strict=False))
    options: Json = {"points": points, "score_mode": version.mode, "name": version.title, "open": version.is_open}
    options |= {"time_limit_ms": version.time_limit_ms, "keep_options": False}
    if version.has_checker or push.is_broken:
        options |= {"checker": "check.c", "convention": "testlib"}
    return options


class Uploader:
    def __init__(self, tenant: Tenant, push: Push) -> None:
        self.tenant = tenant
        self.push = push
        self.path = f"/v1/admin/problems/{push.version.problem}"
        self.zip = zipped(files_of(push))

    def current(self) -> int:
        return int(self.tenant.get(self.path).json()["version"])

    def send(self, should_pass: bool) -> None:
        before = None if should_pass else self.current()
        options = options_of(self.push) | {"verify": self.push.verifies}

        def is_decided() -> bool:
            with self.tenant.installation.transfers:
                response = self.tenant.http.put(self.path, params=options, content=self.zip)
            if response.status_code == 503 and response.json()["type"] == UNFINISHED:
                return False
            if response.status_code not in ((200, 201) if should_pass else (422,)):
                raise ServiceError(f"an upload returned {response.status_code}", response.text)
            return True

        until("an upload's trial has finished", is_decided)
        if not should_pass and self.current() != before:
            raise ServiceError("a rejected upload went live")

    def kill(self, may_pass: bool) -> bool:
        """Returns whether the command made a new version current, which it does if it's faster than the kill."""
        before = self.current()
        (file := self.tenant.folder / "problem.zip").write_bytes(self.zip)
        flags = [
            f"--{name.replace('_', '-')}={str(value).lower() if isinstance(value, bool) else value}"
            for name, value in options_of(self.push).items()
        ]
        flags += ["--verify"] * self.push.verifies
        arguments = ["problems", "upload", self.push.version.problem, str(file), *flags]
        code, output = self.tenant.command(*arguments, kill_when=self.tenant.is_verifying)
        if code >= 0 and code != int(not may_pass):
            raise ServiceError(f"an upload exited with {code}", output)
        self.tenant.await_disconnection()
        after = self.current()
        if after != before and not may_pass:
            raise ServiceError("a rejected upload went live")
        self.tenant.settle()
        if self.current() != after:
            raise ServiceError("a killed upload went live later")
        return after != before

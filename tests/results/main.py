"""Applies random histories to a judge-relay binary and to a reference model, and compares the users' results."""

import argparse
import re
import signal
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

import generator
from comparisons import Mismatch
from driver import Driver
from installation import Installation, Tenant
from shrinker import shrink
from steps import Step

MISMATCHES_SHOWN = 8


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help="the judge-relay binary")
    parser.add_argument("--seed", type=int, default=1, help="the first seed")
    parser.add_argument("--count", type=int, default=1, help="the number of histories")
    parser.add_argument("--concurrency", type=int, default=16, help="how many histories run at a time")
    parser.add_argument(
        "--keep-going", action="store_true", help="list the seeds for each kind of mismatch; don't shrink"
    )
    parser.add_argument("--ignore", metavar="REGEX", help="ignore these kinds of mismatch, to see what else is wrong")
    return parser.parse_args()


class Runner:
    def __init__(self, installation: Installation, arguments: argparse.Namespace) -> None:
        self.installation = installation
        self.arguments = arguments

    def run(self, history: list[Step]) -> list[Mismatch]:
        with ExitStack() as stack:
            mismatches = Driver(Tenant(self.installation, stack)).run(history)
        ignored = self.arguments.ignore
        return [one for one in mismatches if not (ignored and re.search(ignored, one.kind))]

    def run_seeds(self, seeds: range) -> dict[int, list[Mismatch]]:
        """Returns the mismatches of each seed that failed."""
        failures = {}
        pool = ThreadPoolExecutor(self.arguments.concurrency)
        try:
            for seed, mismatches in zip(seeds, pool.map(self.run, map(generator.history, seeds)), strict=True):
                if mismatches:
                    failures[seed] = mismatches
                    print(f"seed {seed} failed: {mismatches[0].kind}: {mismatches[0].details}", flush=True)
                    if not self.arguments.keep_going:
                        break
        finally:
            pool.shutdown(cancel_futures=True)
        return failures

    def explain(self, seed: int, mismatches: list[Mismatch]) -> None:
        kind, seen = mismatches[0].kind, {tuple(generator.history(seed)): mismatches}

        def fails(history: list[Step]) -> bool:
            seen[tuple(history)] = self.run(history)
            return any(one.kind == kind for one in seen[tuple(history)])

        history = shrink(generator.history(seed), fails, self.arguments.concurrency)
        print(f"To rerun it, pass --seed {seed}. This shorter history fails in the same way:")
        print(*(f"    {step}" for step in history), sep="\n")
        print(*(f"{one.kind}: {one.details}" for one in seen[tuple(history)][:MISMATCHES_SHOWN]), sep="\n")


def tally(failures: dict[int, list[Mismatch]]) -> None:
    for kind in sorted({one.kind for mismatches in failures.values() for one in mismatches}):
        seeds = [seed for seed, mismatches in failures.items() if any(one.kind == kind for one in mismatches)]
        print(f"{len(seeds):4} {kind}; first seeds: {seeds[:MISMATCHES_SHOWN]}")


def main() -> int:
    arguments = parse_arguments()
    # This stops the installation too.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with ExitStack() as stack:
        runner = Runner(Installation(arguments.program.resolve(), stack), arguments)
        began = time.monotonic()
        failures = runner.run_seeds(range(arguments.seed, arguments.seed + arguments.count))
        if failures and not arguments.keep_going:
            runner.explain(*failures.popitem())
            return 1
        tally(failures)
        print(
            f"{arguments.count - len(failures)} of {arguments.count} histories passed in {time.monotonic() - began:.0f} s"
        )
        return int(bool(failures))


if __name__ == "__main__":
    sys.exit(main())

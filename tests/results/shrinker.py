"""Shortens a failing history, first by leaving out steps and then by simplifying those that remain."""

from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import MISSING, fields, replace
from itertools import islice
from typing import Any, TypeVar

from steps import Files, FillGradebook, Grade, Import, Push, Step, Worksheet

History = list[Step]
Part = TypeVar("Part", bound=Step | Files | Worksheet)


def shrink(history: History, fails: Callable[[History], bool], concurrency: int) -> History:
    """Returns a history that still fails, but wouldn't after any single simplification."""
    with ThreadPoolExecutor(concurrency) as pool:
        while True:
            candidates = simpler_histories(history)
            while batch := list(islice(candidates, concurrency)):
                if failing := [
                    one for one, has_failed in zip(batch, pool.map(fails, batch), strict=True) if has_failed
                ]:
                    history = failing[0]
                    break
            else:
                return history


def simpler_histories(history: History) -> Iterator[History]:
    size = len(history) // 2
    while size:
        for start in reversed(range(0, len(history), size)):
            yield history[:start] + history[start + size :]
        size //= 2
    for place, step in enumerate(history):
        for simpler in simpler_steps(step):
            yield [*history[:place], simpler, *history[place + 1 :]]


def with_a_default(value: Part) -> Iterator[Part]:
    for field in fields(value):
        if field.default not in (MISSING, getattr(value, field.name)):
            change: dict[str, Any] = {field.name: field.default}
            yield replace(value, **change)


def simpler_steps(step: Step) -> Iterator[Step]:
    yield from with_a_default(step)
    if isinstance(step, Grade | FillGradebook) and step.worksheet:
        yield from (replace(step, worksheet=simpler) for simpler in with_a_default(step.worksheet))
    if isinstance(step, Push):
        yield from (replace(step, version=simpler) for simpler in with_a_default(step.version))
    if isinstance(step, Import) and len(step.rows) > 1:
        yield from (replace(step, rows=(row,)) for row in step.rows)
    if isinstance(step, Grade):
        for place, files in enumerate(step.download):
            before, after = step.download[:place], step.download[place + 1 :]
            if before or after:
                yield replace(step, download=before + after)
            yield from (replace(step, download=(*before, simpler, *after)) for simpler in with_a_default(files))

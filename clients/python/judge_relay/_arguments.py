"""Turns a caller's IDs and times into the text that the API expects."""

from collections.abc import Mapping
from datetime import UTC, datetime
from typing import Any, TypeAlias
from uuid import UUID

Id: TypeAlias = str | int | UUID
Filter: TypeAlias = Id | datetime | list[str] | list[int] | list[UUID]

# The fields of a body in which an integer is an ID rather than a number.
_ID_FIELDS = {"contest", "course", "external_id", "idempotency_key", "ids", "problem_id", "q", "user_id"}
# Other objects, such as `files`, are keyed by the caller's own names.
_PARTS_WITH_IDS = {"scope", "selection"}


def id_text(name: str, value: Id) -> str:
    """Other types are rejected, because "None" or "1.0" would silently become an ID."""
    if isinstance(value, str):
        return value
    if isinstance(value, UUID):
        return str(value)
    if _is_integer(value):
        return str(int(value))
    raise TypeError(f"{name} must be a string, an integer or a UUID, not {type(value).__name__}")


def with_texts(fields: Mapping[str, Any]) -> dict[str, Any]:
    """A copy of a body or a query with its IDs and times as text. The service checks everything else."""
    return {name: _field(name, value) for name, value in fields.items()}


def _field(name: str, value: Any) -> Any:
    if isinstance(value, datetime):
        if value.utcoffset() is None:
            raise ValueError(f"{name} must have a time zone; if the time is in UTC, use replace(tzinfo=datetime.UTC)")
        return value.astimezone(UTC).isoformat()
    if isinstance(value, UUID) or (name in _ID_FIELDS and _is_integer(value)):
        return id_text(name, value)
    if isinstance(value, list | tuple):
        return [_field(name, item) for item in value]
    if isinstance(value, Mapping) and name in _PARTS_WITH_IDS:
        return with_texts(value)
    return value


def _is_integer(value: object) -> bool:
    return isinstance(value, int) and not isinstance(value, bool)

"""Checks a caller's filters. A request leaves out a filter that is None, so everything would match."""

from collections.abc import Mapping

_PAGING = {"after", "limit"}


def require_values(filters: Mapping[str, object], prefix: str = "") -> None:
    """Raises TypeError if a filter is None or contains None."""
    for name, value in filters.items():
        if isinstance(value, Mapping):
            require_values(value, f"{prefix}{name}.")
        elif name not in _PAGING and None in (value if isinstance(value, list | tuple) else [value]):
            raise TypeError(f"the filter {prefix}{name} must not be None; pass a value, or leave it out to match all")

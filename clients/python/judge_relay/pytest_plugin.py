"""The fixtures that pytest finds once this package is installed."""

from collections.abc import Iterator

import pytest

from ._relay import Relay
from .testing import Installation, Tenant


@pytest.fixture(scope="session")
def relay_installation() -> Iterator[Installation]:
    """A disposable judge-relay with real judging, which all tests share."""
    with Installation() as installation:
        yield installation


@pytest.fixture
def relay_tenant(relay_installation: Installation) -> Tenant:
    """The URL and tokens of an empty judge-relay tenant for this test."""
    return relay_installation.new_tenant()


@pytest.fixture
def relay(relay_tenant: Tenant) -> Iterator[Relay]:
    """A judge-relay client with the admin token of this test's tenant."""
    with Relay(relay_tenant.url, relay_tenant.admin_token) as client:
        yield client

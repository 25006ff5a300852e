"""The asyncio form of the client. Errors, codecs and results are those of `capstan`."""

import ssl
from collections.abc import Sequence

from ._aiohttp import AsyncIo
from ._client import Client, Session, new_client
from ._consumer import Consumer
from ._crdts import Counter, Map, Set
from ._indexes import Index
from ._keyspace import Keyspace
from ._locks import Election, Hold, Lock
from ._queries import Query
from ._transaction import Transaction
from ._unique import Unique
from ._values import Duration
from ._watch import Watch

__all__ = [
    "Client",
    "Consumer",
    "Counter",
    "Election",
    "Hold",
    "Index",
    "Keyspace",
    "Lock",
    "Map",
    "Query",
    "Session",
    "Set",
    "Transaction",
    "Unique",
    "Watch",
    "connect",
]


def connect(
    urls: str | Sequence[str],
    *,
    timeout: Duration = 5.0,
    token: str | None = None,
    region: str | None = None,
    tls: ssl.SSLContext | None = None,
) -> Client:
    """Returns a client like `capstan.connect`, whose calls are awaited. A canceled write may be applied."""
    return new_client(AsyncIo, urls, timeout, token, region, tls)

"""The Python client of Capstan. `capstan.aio` has the same interface for asyncio.

with capstan.connect("http://127.0.0.1:7600") as db:
    db.keyspace("strong").put("greeting", "hello")
"""

import importlib
from typing import TYPE_CHECKING

from ._blocking.client import Client, Consumer, Session, Transaction, connect
from ._blocking.handles import Counter, Election, Hold, Lock, Map, Set, Watch
from ._blocking.indexes import Index, Query
from ._blocking.keyspace import Keyspace
from ._blocking.unique import Unique
from ._codecs import BYTES, JSON, TEXT, Codec, json_of
from ._errors import (
    CapstanError,
    CodecError,
    ConditionFailedError,
    LockLostError,
    OutcomeUnknownError,
    RefusedError,
    ValueTakenError,
)
from ._queries import IndexValue
from ._tuples import Instant, tuple_keys
from ._values import Bounded, Change, Delete, Increment, IndexStatus, Leader, Level, Page, Put, Quorum, Row, Written

__all__ = [
    "BYTES",
    "JSON",
    "TEXT",
    "Bounded",
    "CapstanError",
    "Change",
    "Client",
    "Codec",
    "CodecError",
    "ConditionFailedError",
    "Consumer",
    "Counter",
    "Delete",
    "Election",
    "Hold",
    "Increment",
    "Index",
    "IndexStatus",
    "IndexValue",
    "Instant",
    "Keyspace",
    "Leader",
    "Level",
    "Lock",
    "LockLostError",
    "Map",
    "OutcomeUnknownError",
    "Page",
    "Put",
    "Query",
    "Quorum",
    "RefusedError",
    "Row",
    "Session",
    "Set",
    "Transaction",
    "Unique",
    "ValueTakenError",
    "Watch",
    "Written",
    "connect",
    "json_of",
    "tuple_keys",
]

if TYPE_CHECKING:
    from . import aio as aio
else:

    def __getattr__(name: str) -> object:
        # Importing aiohttp takes long, so a blocking program never does.
        if name == "aio":
            return importlib.import_module(".aio", __name__)
        raise AttributeError(f"module 'capstan' has no attribute {name!r}")

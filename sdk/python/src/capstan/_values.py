"""The arguments and results of calls, and their forms in the HTTP API."""

import base64
import json
import math
from dataclasses import KW_ONLY, InitVar, dataclass
from datetime import datetime, timedelta
from typing import Any, Literal

from ._errors import CodecError

Json = dict[str, Any]
Duration = float | timedelta
"""A number of seconds, or a timedelta."""

INT_MIN = -(2**63)
INT_MAX = 2**63 - 1


@dataclass(frozen=True)
class Bounded:
    """The read level that allows data to be stale by at most `max_staleness` seconds."""

    max_staleness: Duration


Level = Literal["strong", "session", "eventual"] | Bounded
Quorum = Literal["one", "majority", "all", "local-majority", "each-majority"]
Start = Literal["now", "oldest", "scan"]


@dataclass(frozen=True)
class Row[K, V]:
    """A stored row. A row that a transaction has written but not committed has an empty version."""

    key: K
    value: V
    version: str
    expires_at: datetime | None = None


@dataclass(frozen=True)
class Page[K, V]:
    """Some rows of a query. The cursor is URL-safe text, and only its absence marks the last page."""

    rows: list[Row[K, V]]
    cursor: str | None


@dataclass(frozen=True)
class IndexStatus:
    """The state of an index. The counts lack the rows of `silent_shards`, and those that a build has yet to reach.

    A skipped row is not JSON or lacks a field, and an oversized one exceeds a limit. Queries find neither.
    """

    name: str
    fields: list[str]
    ready: bool
    shards: int
    ready_shards: int
    silent_shards: list[int]
    indexed_rows: int
    skipped_rows: int
    oversized_rows: int
    entry_bytes: int


@dataclass(slots=True)
class Written:
    """The result of a put or delete. In an EVENTUAL keyspace, `superseded` means that a later write has won."""

    version: str
    superseded: bool


@dataclass(frozen=True)
class Previous[V]:
    """A recorded previous value, or the reason why the codec cannot decode it."""

    value: V | None = None
    error: str | None = None


@dataclass(frozen=True)
class Change[K, V]:
    """A put or delete that a watch or consumer reports. `cause` and `time` need a change feed."""

    op: Literal["put", "delete"]
    key: K
    value: V | None
    version: str | None
    cause: str | None
    time: datetime | None
    expires_at: datetime | None
    _previous: InitVar[Previous[V] | None] = None

    def __post_init__(self, _previous: Previous[V] | None) -> None:
        # It is not a field, so dataclasses.asdict omits it, but copies and pickles keep it.
        vars(self)["_previous"] = _previous

    @property
    def previous_known(self) -> bool:
        """False without `previous=True`, for a row of the initial scan, and if the feed did not record the value."""
        return vars(self)["_previous"] is not None

    @property
    def previous(self) -> V | None:
        """The value that the change replaced or removed, or None if there was no row.

        Raises RuntimeError unless `previous_known`, and CodecError if the value cannot be decoded.
        """
        previous: Previous[V] | None = vars(self)["_previous"]
        if previous is None:
            raise RuntimeError(
                f"the previous value of {self.key!r} is unknown: previous=True was not passed, the row belongs to"
                " the initial scan, or the feed did not record it; check previous_known first"
            )
        if previous.error is not None:
            raise CodecError("CODEC", previous.error)
        return previous.value


@dataclass(frozen=True)
class Leader[V]:
    """The leader of an election: the value that it published, and the token of its hold."""

    value: V
    token: int


@dataclass(frozen=True)
class Put[K, V]:
    """A put in a batch, with the options of `Keyspace.put`."""

    key: K
    value: V
    _: KW_ONLY
    ttl: Duration | None = None
    keep_expiry: bool = False
    if_version: str | None = None
    if_exists: bool | None = None


@dataclass(frozen=True)
class Delete[K]:
    """A delete in a batch, with the options of `Keyspace.delete`."""

    key: K
    _: KW_ONLY
    if_version: str | None = None
    if_exists: bool | None = None


@dataclass(frozen=True)
class Increment[K]:
    """An increment in a batch, with the options of `Keyspace.increment`."""

    key: K
    by: int = 1
    _: KW_ONLY
    ttl: Duration | None = None


def seconds(name: str, duration: Duration) -> float:
    value = duration.total_seconds() if isinstance(duration, timedelta) else duration
    if isinstance(value, bool) or not isinstance(value, int | float):
        raise TypeError(f"{name} must be a number of seconds or a timedelta, not {duration!r}")
    if not 0 < value < math.inf:
        raise ValueError(f"{name} must be positive and finite, not {duration!r}")
    return value


def millis(name: str, duration: Duration) -> int:
    return max(1, round(seconds(name, duration) * 1000))


def duration_text(name: str, duration: Duration) -> str:
    return f"{millis(name, duration)}ms"


def int64(name: str, number: int) -> int:
    if isinstance(number, bool) or not isinstance(number, int):
        raise TypeError(f"{name} must be an int, not {number!r}")
    if not INT_MIN <= number <= INT_MAX:
        raise ValueError(f"{name} must fit into 64 bits, but is {number}")
    return int(number)


def b64(data: bytes) -> str:
    """Returns Base64 that needs no escaping in a URL."""
    return base64.urlsafe_b64encode(data, padded=False).decode()


def field_bytes(fields: Json, name: str) -> bytes | None:
    """Returns a field that the node sends as text, or as Base64 if it is not UTF-8."""
    if name in fields:
        return str(fields[name]).encode()
    encoded = fields.get(name + "_base64")
    # A node sends the standard alphabet, but a transaction's own writes have that of b64.
    return None if encoded is None else base64.b64decode(encoded.replace("-", "+").replace("_", "/"), padded=False)


def instant(text: str | None) -> datetime | None:
    return None if text is None else datetime.fromisoformat(text)


def to_json(body: Json) -> bytes:
    return json.dumps(body, separators=(",", ":")).encode()

"""The operations of a keyspace."""

from collections.abc import Callable, Iterable, Iterator
from typing import Any

from .. import _keyspace
from .._io import run
from .._ranges import Pages, Range
from .._values import (
    Delete,
    Duration,
    Increment,
    IndexStatus,
    Level,
    Put,
    Quorum,
    Row,
    Start,
    Written,
    field_bytes,
)
from .handles import Counter, Election, Lock, Map, Set, Watch
from .indexes import Index
from .unique import Unique


class Keyspace[K, V](_keyspace.View[K, V]):
    """The rows of a keyspace, with keys of type K and values of type V. Thread-safe.

    A write returns if it is done, raises RefusedError if it had no effect, and raises OutcomeUnknownError
    otherwise. Durations are seconds or timedeltas.
    """

    def __init__(self, core: _keyspace.Keyspace[K, V]) -> None:
        super().__init__(core._scope, core._format)
        self._core = core

    def with_options(
        self,
        *,
        level: Level | None = None,
        quorum: Quorum | None = None,
        timeout: Duration | None = None,
        on_receipt: Callable[[dict[str, Any]], object] | None = None,
    ) -> Keyspace[K, V]:
        """Returns this keyspace with other defaults. `on_receipt` is told how each request was served."""
        return Keyspace(self._core.with_options(level=level, quorum=quorum, timeout=timeout, on_receipt=on_receipt))

    def get(self, key: K, *, level: Level | None = None) -> V | None:
        """Returns a row's value, or None if there is no row."""
        return run(self._core.get(key, level=level))

    def get_row(self, key: K, *, level: Level | None = None) -> Row[K, V] | None:
        """Returns a row with its version and expiry, or None."""
        return run(self._core.get_row(key, level=level))

    def get_many(self, keys: Iterable[K], *, level: Level | None = None) -> list[V | None]:
        """Returns the values of up to 512 keys, in order. At level "strong", they are from one instant."""
        return run(self._core.get_many(keys, level=level))

    def put(
        self,
        key: K,
        value: V,
        *,
        ttl: Duration | None = None,
        keep_expiry: bool = False,
        if_version: str | None = None,
        if_exists: bool | None = None,
    ) -> Written:
        """Writes a row, or raises ConditionFailedError. With `keep_expiry`, `ttl` applies only to a new row."""
        return run(
            self._core.put(key, value, ttl=ttl, keep_expiry=keep_expiry, if_version=if_version, if_exists=if_exists)
        )

    def delete(self, key: K, *, if_version: str | None = None, if_exists: bool | None = None) -> Written:
        """Deletes a row if it exists, or raises ConditionFailedError."""
        return run(self._core.delete(key, if_version=if_version, if_exists=if_exists))

    def increment(self, key: K, by: int = 1, *, ttl: Duration | None = None) -> int:
        """Adds to a 64-bit decimal number, and returns the sum. An absent row counts as 0, and gets the `ttl`."""
        return run(self._core.increment(key, by, ttl=ttl))

    def touch(self, key: K, ttl: Duration | None) -> bool:
        """Sets a row's time to live, or removes it with None. Returns false if there is no row."""
        return run(self._core.touch(key, ttl))

    def update(self, key: K, change: Callable[[V | None], V], *, ttl: Duration | None = None) -> V:
        """Replaces a value with `change(value)` atomically, and returns the result. An absent row is None.

        After a conflict, `change` runs again. The row keeps its expiry, and `ttl` applies only to a new row.
        """
        return run(self._core.update(key, change, ttl=ttl))

    def batch(self, writes: Iterable[Put[K, V] | Delete[K] | Increment[K]]) -> list[Written | int]:
        """Applies all writes or none, and returns the result of each. A key may appear only once."""
        return run(self._core.batch(writes))

    def scan(
        self,
        *,
        prefix: K | None = None,
        start: K | None = None,
        end: K | None = None,
        limit: int | None = None,
        reverse: bool = False,
        level: Level | None = None,
        snapshot: Duration | None = None,
    ) -> Iterator[Row[K, V]]:
        """Yields rows in key order, from `start` (inclusive) to `end` (exclusive), fetching them in pages.

        With `snapshot`, all pages are from one instant, provided that the scan ends within that time.
        """
        bounds = Range.of(self._format.keys, prefix, start, end)
        pages = Pages(self._scope, self._format, bounds.route(), limit, reverse, level, snapshot)
        while (rows := run(pages.next())) is not None:
            yield from map(self._format.row, rows)

    def keys(
        self,
        *,
        prefix: K | None = None,
        start: K | None = None,
        end: K | None = None,
        limit: int | None = None,
        reverse: bool = False,
        level: Level | None = None,
        snapshot: Duration | None = None,
    ) -> Iterator[K]:
        """Yields the keys that `scan` would, without transferring their values."""
        bounds = Range.of(self._format.keys, prefix, start, end)
        pages = Pages(self._scope, self._format, bounds.route(), limit, reverse, level, snapshot, keys_only=True)
        while (rows := run(pages.next())) is not None:
            yield from (self._format.key(field_bytes(row, "key") or b"") for row in rows)

    def index(self, name: str) -> Index[K, V]:
        """Returns a secondary index, which `ensure` or an operator has created. Sends nothing."""
        return Index(self._core.index(name))

    def indexes(self) -> list[IndexStatus]:
        """Returns the keyspace's indexes, with their progress and counts."""
        return run(self._core.indexes())

    def unique(self) -> Unique[K, V]:
        """Returns the rows of this STRONG keyspace as claims, whose keys are unique values and values are owners."""
        return Unique(self._core.unique())

    def delete_range(self, *, prefix: K | None = None, start: K | None = None, end: K | None = None) -> int:
        """Deletes a range in steps, so not atomically, and returns the number of rows."""
        return run(self._core.delete_range(prefix=prefix, start=start, end=end))

    def watch(
        self,
        *,
        key: K | None = None,
        prefix: K | None = None,
        start: Start = "now",
        after: str | None = None,
        on_scanned: Callable[[], object] | None = None,
        previous: bool = False,
    ) -> Watch[K, V]:
        """Returns the changes of a key, a prefix or all rows, from `start` or `after` a watch's bookmark.

        With start="scan", the existing rows come first, as puts, and then `on_scanned` is called.
        With previous=True, changes have `previous`; the keyspace needs `feed_previous` or history.
        """
        return Watch(
            self._core.watch(key=key, prefix=prefix, start=start, after=after, on_scanned=on_scanned, previous=previous)
        )

    def lock(self, name: str, *, ttl: Duration = 10) -> Lock:
        """Returns a lock, which becomes free `ttl` after its holder's last renewal."""
        return Lock(self._core.lock(name, ttl=ttl))

    def election(self, name: str, *, ttl: Duration = 10) -> Election[V]:
        """Returns an election: a lock whose holder publishes a value."""
        return Election(self._core.election(name, ttl=ttl))

    def counter(self, key: K) -> Counter:
        """Returns a CRDT counter. Like sets and maps, it needs an EVENTUAL keyspace with siblings."""
        return Counter(self._core.counter(key))

    def set(self, key: K) -> Set[V]:
        """Returns a CRDT set of values."""
        return Set(self._core.set(key))

    def map(self, key: K) -> Map[V]:
        """Returns a CRDT map from text to values."""
        return Map(self._core.map(key))

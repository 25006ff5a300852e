"""The interface of a transaction's body, and the loop that runs the body until it commits."""

import contextlib
from collections.abc import Awaitable, Callable, Iterable, Iterator
from time import monotonic
from typing import Any

from ._attempt import Attempt, Conflict, RowId, lock_lost
from ._cluster import Cluster
from ._errors import CapstanError, LockLostError, OutcomeUnknownError, RefusedError
from ._io import backoff
from ._keyspace import View, check_owner, encode_keys
from ._locks import Hold
from ._nodes import OUTAGES
from ._queries import in_body
from ._ranges import Range, row_limit
from ._tokens import Tokens
from ._values import INT_MAX, INT_MIN, Duration, Json, Row, field_bytes, int64, millis
from ._writes import Add, Replace, Write

_GONE = ("KEYSPACE_GONE", "KEYSPACE_UNKNOWN")


class Buffering:
    """The methods of a transaction that only buffer, and so are the same in both forms."""

    def __init__(self, attempt: Attempt) -> None:
        self._attempt = attempt

    def put[K, V](
        self,
        keyspace: View[K, V],
        key: K,
        value: V,
        *,
        ttl: Duration | None = None,
        keep_expiry: bool = False,
    ) -> None:
        """Writes a row at the commit. With `keep_expiry`, `ttl` applies only if the row is new."""
        with self._call(keyspace):
            self._write(keyspace, key, Replace(keyspace._format.values.encode(value), _ttl(ttl), keep_expiry))

    def delete[K, V](self, keyspace: View[K, V], key: K) -> None:
        """Deletes a row at the commit, if it exists."""
        with self._call(keyspace):
            self._write(keyspace, key, Replace(None))

    def increment[K, V](
        self,
        keyspace: View[K, V],
        key: K,
        by: int = 1,
        *,
        min: int = INT_MIN,
        max: int = INT_MAX,
        ttl: Duration | None = None,
    ) -> None:
        """Adds to a decimal number, without conflicts unless the transaction also reads the row.

        An absent row counts as 0, and gets the `ttl`. If the sum is not within `min` and `max`, the
        transaction raises RefusedError with the code OUT_OF_BOUNDS.
        """
        with self._call(keyspace):
            if int64("min", min) > int64("max", max):
                raise ValueError(f"min is {min}, which exceeds max, {max}")
            self._write(keyspace, key, Add(int64("by", by), min, max, _ttl(ttl)))

    def _require(self, hold: Hold) -> None:
        with self._call():
            if not isinstance(hold, Hold):
                raise TypeError(f"expected the hold that acquire() returned, not {type(hold).__name__}")
            if hold._rows.scope.cluster is not self._attempt.cluster:
                raise TypeError("expected a hold of the same client")
            if hold._released:
                raise lock_lost(hold)
            holds = self._attempt.holds
            for other in holds:
                if other is not hold and other._rows.label == hold._rows.label:
                    raise lock_lost(other if other.token < hold.token else hold)
            if hold not in holds:
                holds.append(hold)

    def _write[K, V](self, keyspace: View[K, V], key: K, write: Write) -> None:
        row = RowId(keyspace.name, keyspace._format.keys.encode(key))
        self._attempt.writes.setdefault(row, []).append(write)

    @contextlib.contextmanager
    def _call(self, *keyspaces: View[Any, Any]) -> Iterator[None]:
        """Checks a call's keyspace, and prevents the commit if the call fails, even if the body catches that."""
        self._attempt.require_open()
        try:
            for keyspace in keyspaces:
                check_owner(keyspace, self._attempt.cluster, self._attempt.tokens)
            yield
        except BaseException as e:
            self._attempt.failed_call = e
            raise


class Transaction(Buffering):
    """The asyncio form of `capstan.Transaction`. Await the reads; the other methods only buffer."""

    async def get[K, V](self, keyspace: View[K, V], key: K) -> V | None:
        return (await self.get_many(keyspace, [key]))[0]

    async def get_many[K, V](self, keyspace: View[K, V], keys: Iterable[K]) -> list[V | None]:
        with self._call(keyspace):
            form = keyspace._format
            ids = [RowId(keyspace.name, key) for key in encode_keys(form, keys)]
            return [
                None if row is None else form.value(each.key, field_bytes(row, "value") or b"")
                for each, row in zip(ids, await self._attempt.rows(ids), strict=True)
            ]

    async def scan[K, V](
        self,
        keyspace: View[K, V],
        *,
        prefix: K | None = None,
        start: K | None = None,
        end: K | None = None,
        limit: int | None = None,
        reverse: bool = False,
    ) -> list[Row[K, V]]:
        with self._call(keyspace):
            form = keyspace._format
            bounds = Range.of(form.keys, prefix, start, end)
            rows = await self._attempt.scan(keyspace.name, bounds, row_limit(limit), reverse, form.is_visible)
            return [form.row(row) for row in rows]

    def require(self, hold: Hold) -> None:
        self._require(hold)


Body = Callable[[Transaction], Awaitable[Any]]


def _ttl(ttl: Duration | None) -> int | None:
    return None if ttl is None else millis("ttl", ttl)


async def transact(cluster: Cluster, tokens: Tokens, body: Body, timeout: float, last: Json | None = None) -> Any:
    """Runs the body until it commits with the step `last`. It never runs again after an unknown outcome."""
    deadline = monotonic() + timeout
    previous: Attempt | None = None
    conflicts = 0
    while True:
        started = monotonic()
        attempt = Attempt(cluster, tokens, deadline)
        try:
            if previous is not None:
                await _prefetch(attempt, previous)
            return await attempt.commit(await _run_body(attempt, body), last)
        except RefusedError as e:
            if e.code in _GONE:
                if not await _refresh(cluster, attempt, deadline) or e.code == "KEYSPACE_UNKNOWN":
                    raise
                previous = None
            elif isinstance(e, Conflict) and e.step is not last:
                previous = attempt
            else:
                raise
            took = monotonic() - started
            # A reader retries from one snapshot, so it needs neither a pause nor a margin for a commit.
            from_snapshot = not attempt.writes and not conflicts
            pause = 0 if from_snapshot else backoff(conflicts, took, 0.25)
            reserve = took if from_snapshot and last is None else 2 * took
            if monotonic() + pause + reserve >= deadline:
                raise RefusedError(e.code, f"{e.message} (attempts: {conflicts + 1})") from None
        conflicts += 1
        await cluster.io.sleep(pause)


async def _prefetch(attempt: Attempt, previous: Attempt) -> None:
    """Reads at one instant what the previous attempt read, which the body will probably read again."""
    try:
        await attempt.fetch(previous.used)
    except RefusedError as e:
        if e.code != "LIMIT_EXCEEDED":
            raise


async def _run_body(attempt: Attempt, body: Body) -> Any:
    try:
        # A task that the body starts inherits the variable, and may outlive the body.
        outer = in_body.set(lambda cluster: cluster is attempt.cluster and not attempt.ended)
        try:
            result = await body(Transaction(attempt))
        finally:
            attempt.ended = True
            in_body.reset(outer)
        if attempt.unfinished:
            raise RuntimeError("the transaction wrote nothing, because its body did not await a claim, move or release")
        if attempt.failed_call is not None:
            message = "the transaction wrote nothing, because its body ignored the failure of one of its calls"
            raise RuntimeError(message) from attempt.failed_call
        return result
    except Exception as e:
        # The exception may stem from reads that never held together, which is a conflict.
        outage = isinstance(e, CapstanError) and e.code in (*OUTAGES, *_GONE, "CLIENT_CLOSED")
        if not outage and not isinstance(e, OutcomeUnknownError | LockLostError):
            await attempt.validate()
        raise


async def _refresh(cluster: Cluster, attempt: Attempt, deadline: float) -> bool:
    """Returns true if a keyspace of the attempt was replaced. Raises if that of a required lock was."""
    for hold in attempt.holds:
        if await cluster.was_replaced(hold._rows.scope.name, hold._keyspace, deadline):
            raise lock_lost(hold)
    replaced = [await cluster.was_replaced(*seen, deadline) for seen in list(attempt.keyspaces.items())]
    return any(replaced)

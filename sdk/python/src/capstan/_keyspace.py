"""The operations of a keyspace."""

import dataclasses
import re
import typing
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable
from time import monotonic
from typing import Any

from ._call import Scope, level_query, result_of
from ._cluster import Cluster, enter
from ._codecs import Format
from ._crdts import Counter, Map, Set
from ._errors import ConditionFailedError, RefusedError
from ._indexes import Index, list_indexes
from ._io import Response, backoff
from ._locks import Election, Lock
from ._ranges import Pages, Range, RangeDeletion
from ._tokens import Tokens
from ._unique import Unique
from ._values import (
    Delete,
    Duration,
    Increment,
    IndexStatus,
    Json,
    Level,
    Put,
    Quorum,
    Row,
    Start,
    Written,
    b64,
    duration_text,
    field_bytes,
    instant,
    int64,
    seconds,
    to_json,
)
from ._watch import Watch


class View[K, V]:
    """A keyspace of either form. Transactions and consumers take it for its name and codecs."""

    def __init__(self, scope: Scope, form: Format[K, V]) -> None:
        self._scope = scope
        self._format = form

    @property
    def name(self) -> str:
        return self._scope.name

    def __repr__(self) -> str:
        return f"<Keyspace {self.name!r}>"

    def _with_format[T](self, form: Format[K, T]) -> View[K, T]:
        return View(self._scope, form)


class Keyspace[K, V](View[K, V]):
    """The asyncio form of `capstan.Keyspace`, which documents the methods."""

    def with_options(
        self,
        *,
        level: Level | None = None,
        quorum: Quorum | None = None,
        timeout: Duration | None = None,
        on_receipt: Callable[[dict[str, Any]], object] | None = None,
    ) -> Keyspace[K, V]:
        level_query(level)
        if quorum is not None and quorum not in typing.get_args(Quorum):
            raise ValueError(f"quorum must be one of {typing.get_args(Quorum)}, not {quorum!r}")
        limit = None if timeout is None else seconds("timeout", timeout)
        options: Json = {"level": level, "quorum": quorum, "timeout": limit, "on_receipt": on_receipt}
        given = {name: option for name, option in options.items() if option is not None}
        return Keyspace(dataclasses.replace(self._scope, **given), self._format)

    async def get(self, key: K, *, level: Level | None = None) -> V | None:
        raw = self._format.keys.encode(key)
        response = await self._scope.read(f"/keys/-?key_base64={b64(raw)}&", _same, level, (raw,)).run()
        return self._format.value(raw, response.body) if response.status == 200 else None

    async def get_row(self, key: K, *, level: Level | None = None) -> Row[K, V] | None:
        return await self._row(key, level, None)

    async def _row(self, key: K, level: Level | None, deadline: float | None) -> Row[K, V] | None:
        raw = self._format.keys.encode(key)
        read = self._scope.read(f"/keys/-?key_base64={b64(raw)}&", _same, level, (raw,))
        status, headers, body = await read.run(deadline)
        if status != 200:
            return None
        version = headers["ETag"].removeprefix("W/").strip('"')
        return Row(key, self._format.value(raw, body), version, instant(headers.get("Capstan-Expires-At")))

    async def get_many(self, keys: Iterable[K], *, level: Level | None = None) -> list[V | None]:
        raws = encode_keys(self._format, keys)
        if not raws:
            return []
        distinct = list(dict.fromkeys(raws))
        body = to_json({"gets": [{"key_base64": b64(raw)} for raw in distinct]})
        rows = (await self._scope.read("/batch?", result_of, level, distinct, body).run())["rows"]
        values = {raw: field_bytes(row, "value") for raw, row in zip(distinct, rows, strict=True)}
        return [None if (value := values[raw]) is None else self._format.value(raw, value) for raw in raws]

    async def put(
        self,
        key: K,
        value: V,
        *,
        ttl: Duration | None = None,
        keep_expiry: bool = False,
        if_version: str | None = None,
        if_exists: bool | None = None,
    ) -> Written:
        route = self._route("keys", key, ttl) + "keep_expiry&" * keep_expiry + self._scope.quorum_query()
        call = self._scope.write("PUT", route, _written, self._format.values.encode(value))
        call.headers = _condition_headers(if_version, if_exists)
        return await call.run()

    async def delete(self, key: K, *, if_version: str | None = None, if_exists: bool | None = None) -> Written:
        call = self._scope.write("DELETE", self._route("keys", key) + self._scope.quorum_query(), _written)
        call.headers = _condition_headers(if_version, if_exists)
        return await call.run()

    async def increment(self, key: K, by: int = 1, *, ttl: Duration | None = None) -> int:
        route = f"{self._route('increment', key, ttl)}by={int64('by', by)}&"
        return await self._scope.write("POST", route, lambda done: int(result_of(done)["value"])).run()

    async def touch(self, key: K, ttl: Duration | None) -> bool:
        route = self._route("touch", key, ttl) + "forever&" * (ttl is None)
        return await self._scope.write("POST", route, lambda done: done.status == 200).run()

    def _route(self, operation: str, key: K, ttl: Duration | None = None) -> str:
        route = f"/{operation}/-?key_base64={b64(self._format.keys.encode(key))}&"
        return route if ttl is None else f"{route}ttl={duration_text('ttl', ttl)}&"

    async def update(self, key: K, change: Callable[[V | None], V | Awaitable[V]], *, ttl: Duration | None = None) -> V:
        deadline = self._scope.deadline()
        # Updates of one row take turns within a client, because all but one of them would conflict.
        turn = self._scope.cluster.row_gate(self.name, self._format.keys.encode(key))
        await enter(turn, deadline)
        try:
            return await self._update(key, change, ttl, deadline)
        finally:
            turn.release()

    async def _update(self, key: K, change: Callable[[V | None], object], ttl: Duration | None, deadline: float) -> V:
        io = self._scope.cluster.io
        conflicts = 0
        while True:
            started = monotonic()
            row = await self._row(key, "strong", deadline)
            value: V | None = await io.resolve(change(None if row is None else row.value))
            if value is None:
                raise TypeError("the function returned None, so nothing was written; return the new value")
            try:
                return await self._replace(key, row, value, ttl, deadline)
            except ConditionFailedError:
                took = monotonic() - started
                pause = backoff(conflicts, took, 0.25)
                if monotonic() + pause + 2 * took >= deadline:
                    message = f"the row changed during all {conflicts + 1} attempts, so nothing was written"
                    raise RefusedError("TRANSACTION_CONFLICT", message + "; try again") from None
            conflicts += 1
            await io.sleep(pause)

    async def _replace(self, key: K, row: Row[K, V] | None, value: V, ttl: Duration | None, deadline: float) -> V:
        def finish(response: Response) -> V:
            result_of(response)
            return value

        keep = row is not None and row.expires_at is not None
        route = self._route("keys", key, ttl if row is None else None) + "keep_expiry&" * keep
        call = self._scope.write("PUT", route, finish, self._format.values.encode(value))
        call.headers = _condition_headers(None, False) if row is None else _condition_headers(row.version, None)
        return await call.run(deadline)

    async def batch(self, writes: Iterable[Put[K, V] | Delete[K] | Increment[K]]) -> list[Written | int]:
        listed = list(writes)
        if not listed:
            return []

        def finish(response: Response) -> list[Written | int]:
            return [_batch_result(*each) for each in zip(listed, result_of(response)["results"], strict=True)]

        body = to_json({"writes": [self._batch_fields(write) for write in listed]})
        call = self._scope.write("POST", "/batch?", finish, body)
        call.rows = [(self.name, self._format.keys.encode(write.key)) for write in listed]
        return await call.run()

    def _batch_fields(self, write: Put[K, V] | Delete[K] | Increment[K]) -> Json:
        fields: Json
        if isinstance(write, Put):
            value = b64(self._format.values.encode(write.value))
            fields = {"op": "put", "value_base64": value, "keep_expiry": write.keep_expiry}
        elif isinstance(write, Delete):
            fields = {"op": "delete"}
        elif isinstance(write, Increment):
            fields = {"op": "increment", "by": int64("by", write.by)}
        else:
            raise TypeError(f"a batch consists of Put, Delete and Increment, not {type(write).__name__}")
        fields["key_base64"] = b64(self._format.keys.encode(write.key))
        if not isinstance(write, Delete) and write.ttl is not None:
            fields["ttl"] = duration_text("ttl", write.ttl)
        if not isinstance(write, Increment):
            fields |= {"if_version": write.if_version, "if_exists": write.if_exists}
        return {name: field for name, field in fields.items() if field is not None}

    async def scan(
        self,
        *,
        prefix: K | None = None,
        start: K | None = None,
        end: K | None = None,
        limit: int | None = None,
        reverse: bool = False,
        level: Level | None = None,
        snapshot: Duration | None = None,
    ) -> AsyncIterator[Row[K, V]]:
        bounds = Range.of(self._format.keys, prefix, start, end)
        pages = Pages(self._scope, self._format, bounds.route(), limit, reverse, level, snapshot)
        while (rows := await pages.next()) is not None:
            for row in rows:
                yield self._format.row(row)

    async def keys(
        self,
        *,
        prefix: K | None = None,
        start: K | None = None,
        end: K | None = None,
        limit: int | None = None,
        reverse: bool = False,
        level: Level | None = None,
        snapshot: Duration | None = None,
    ) -> AsyncIterator[K]:
        bounds = Range.of(self._format.keys, prefix, start, end)
        pages = Pages(self._scope, self._format, bounds.route(), limit, reverse, level, snapshot, keys_only=True)
        while (rows := await pages.next()) is not None:
            for row in rows:
                yield self._format.key(field_bytes(row, "key") or b"")

    def index(self, name: str) -> Index[K, V]:
        return Index(self._scope, self._format, name)

    async def indexes(self) -> list[IndexStatus]:
        return await list_indexes(self._scope, self._scope.deadline())

    def unique(self) -> Unique[K, V]:
        return Unique(self)

    async def delete_range(self, *, prefix: K | None = None, start: K | None = None, end: K | None = None) -> int:
        bounds = Range.of(self._format.keys, prefix, start, end)
        return await RangeDeletion(self._scope, bounds).run(self._scope.timeout)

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
        return Watch(self._scope, self._format, key, prefix, start, after, on_scanned, previous)

    def lock(self, name: str, *, ttl: Duration = 10) -> Lock:
        return Lock(self._scope, name, ttl)

    def election(self, name: str, *, ttl: Duration = 10) -> Election[V]:
        return Election(self._scope, self._format, name, ttl)

    def counter(self, key: K) -> Counter:
        return Counter(self._scope, self._route("counters", key))

    def set(self, key: K) -> Set[V]:
        return Set(self._scope, self._format, self._route("sets", key))

    def map(self, key: K) -> Map[V]:
        return Map(self._scope, self._format, self._route("maps", key))


def check_owner[K, V](keyspace: View[K, V], cluster: Cluster, tokens: Tokens) -> None:
    """Raises unless the keyspace is of the session, or of its client's default session."""
    if not isinstance(keyspace, View) or keyspace._scope.cluster is not cluster:
        raise TypeError("expected a keyspace of the same client")
    if keyspace._scope.tokens is not tokens and not keyspace._scope.tokens.is_default:
        raise TypeError(f"the keyspace '{keyspace.name}' belongs to another session; make this call on that session")


def encode_keys[K, V](form: Format[K, V], keys: Iterable[K]) -> list[bytes]:
    if isinstance(keys, str | bytes):
        raise TypeError("expected a list of keys, not a single key")
    return [form.keys.encode(key) for key in keys]


def _condition_headers(if_version: str | None, if_exists: bool | None) -> dict[str, str] | None:
    if if_version is None:
        return None if if_exists is None else {"If-Match" if if_exists else "If-None-Match": "*"}
    if if_exists is not None:
        raise ValueError("a write takes either if_version or if_exists")
    if not re.fullmatch("[0-9a-f]+", if_version):
        raise ValueError(f"if_version must be the version of a stored row, not {if_version!r}")
    return {"If-Match": f'"{if_version}"'}


def _same(response: Response) -> Response:
    return response


def _written(response: Response) -> Written:
    result = result_of(response)
    return Written(result.get("version", ""), result["superseded"])


def _batch_result(write: object, result: Json) -> Written | int:
    return (
        int(result["value"])
        if isinstance(write, Increment)
        else Written(result.get("version", ""), result["superseded"])
    )

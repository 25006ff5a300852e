"""Counters, sets and maps, whose concurrent updates merge. They need an EVENTUAL keyspace with siblings."""

import re
from typing import Any
from urllib.parse import quote

from ._call import Scope, level_query, result_of
from ._codecs import TEXT, Format
from ._io import Response
from ._values import Duration, Level, duration_text, field_bytes, int64


def _nothing(response: Response) -> None:
    result_of(response)


class Counter:
    """The asyncio form of `capstan.Counter`."""

    def __init__(self, scope: Scope, route: str) -> None:
        self._scope = scope
        self._route = route

    async def get(self, *, level: Level | None = None) -> int:
        return int((await self._scope.read(self._route, result_of, level, ()).run())["value_text"])

    async def add(self, by: int = 1, *, idempotency_key: str | None = None) -> None:
        route = f"{self._route}by={int64('by', by)}&{self._scope.quorum_query()}"
        call = self._scope.write("POST", route, _nothing)
        call.keyed = False  # The counter would store each key permanently.
        if idempotency_key is not None:
            if not re.fullmatch(r"[!#-~]+", idempotency_key):
                raise ValueError("idempotency_key must be one word of ASCII characters, without quotes")
            call.headers = {"Idempotency-Key": idempotency_key}
        await call.run()

    async def reset(self) -> None:
        route = self._route + level_query(self._scope.level) + self._scope.quorum_query()
        call = self._scope.write("DELETE", route, _nothing)
        call.keyed = False
        await call.run()


class _Collection[V]:
    def __init__(self, scope: Scope, form: Format[Any, V], route: str) -> None:
        self._scope = scope
        self._format = form
        self._route = route

    async def _update(self, method: str, route: str, options: str = "", body: bytes | None = None) -> None:
        """Reads the entry's context first, so that every attempt replaces only what that read saw."""
        scope = self._scope
        deadline = scope.deadline()
        read = scope.read(route, lambda seen: seen.headers["Capstan-Context"], None, ())
        context = await read.run(deadline)
        call = scope.write(method, route + options + level_query(scope.level) + scope.quorum_query(), _nothing, body)
        call.headers, call.pinned = {"Capstan-Context": context}, read.description
        await call.run(deadline)


class Set[V](_Collection[V]):
    """The asyncio form of `capstan.Set`."""

    def _element(self, element: V) -> str:
        return f"{self._route}element={quote(self._format.values.encode(element), safe='')}&"

    async def add(self, element: V) -> None:
        await self._update("PUT", self._element(element))

    async def remove(self, element: V) -> None:
        await self._update("DELETE", self._element(element))

    async def contains(self, element: V, *, level: Level | None = None) -> bool:
        return await self._scope.read(self._element(element), lambda seen: seen.status == 200, level, ()).run()

    async def elements(self, *, level: Level | None = None) -> list[V]:
        listing = await self._scope.read(self._route, result_of, level, ()).run()
        elements = [field_bytes(each, "element") or b"" for each in listing["elements"]]
        return [self._format.value(element, element) for element in elements]


class Map[V](_Collection[V]):
    """The asyncio form of `capstan.Map`."""

    def _field(self, field: str) -> str:
        return f"{self._route}field={quote(TEXT.encode(field), safe='')}&"

    async def put(self, field: str, value: V, *, ttl: Duration | None = None) -> None:
        options = "" if ttl is None else f"ttl={duration_text('ttl', ttl)}&"
        await self._update("PUT", self._field(field), options, self._format.values.encode(value))

    async def remove(self, field: str) -> None:
        await self._update("DELETE", self._field(field))

    async def get(self, field: str, *, level: Level | None = None) -> V | None:
        response = await self._scope.read(self._field(field), lambda seen: seen, level, ()).run()
        return self._format.value(field.encode(), response.body) if response.status == 200 else None

    async def fields(self, *, level: Level | None = None) -> dict[str, V]:
        listing = await self._scope.read(self._route, result_of, level, ()).run()
        form = Format(TEXT, self._format.values)
        pairs = ((field_bytes(each, "field"), field_bytes(each, "value")) for each in listing["fields"])
        return {form.key(name or b""): form.value(name or b"", value or b"") for name, value in pairs}

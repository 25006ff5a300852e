"""Queries of secondary indexes."""

import json
import math
import re
from collections.abc import AsyncIterator, Callable, Sequence
from contextvars import ContextVar
from datetime import date
from decimal import Decimal
from enum import Enum
from urllib.parse import quote
from uuid import UUID

from ._call import Scope
from ._cluster import Cluster
from ._codecs import BYTES, TEXT, Codec, Format, plain
from ._ranges import Pages, row_limit
from ._tuples import Instant, iso_time
from ._values import Duration, Json, Level, Page, Row, b64, field_bytes, int64

IndexValue = str | int | float | bool | date | Instant | UUID | Decimal | Enum

in_body: ContextVar[Callable[[Cluster], bool]] = ContextVar("in_body", default=lambda cluster: False)
"""Tests whether this thread or task is running the body of a transaction of the cluster."""


def conditions(
    equal: Sequence[IndexValue], start: IndexValue | None, end: IndexValue | None, starts_with: str | None
) -> str:
    """Returns the URL parameters that select rows by their fields."""
    parameters = {"equal": f"[{','.join(map(_literal, equal))}]"} if equal else {}
    for name, bound in (("start", start), ("end", end)):
        if isinstance(bound, Decimal):
            raise TypeError(
                f"{name} cannot be a Decimal: the codecs store one as text, in which '9' sorts after '10';"
                " store the field as an int or float, and pass that"
            )
        if bound is not None:
            parameters[name] = _literal(bound)
    if starts_with is not None:
        if not isinstance(starts_with, str):
            raise TypeError(f"starts_with must be a str, not {type(starts_with).__name__}")
        if start is not None or end is not None:
            raise ValueError("a query takes either starts_with, or start and end")
        parameters["starts_with"] = starts_with
    return "".join(f"{name}={quote(text, safe='')}&" for name, text in parameters.items())


def _literal(value: object) -> str:
    """Returns the JSON that the codecs store for a field with this value."""
    if isinstance(value, Enum):
        return _literal(value.value)
    if isinstance(value, date | UUID | Decimal):
        value = plain(value)
    elif isinstance(value, Instant):
        value = iso_time(value)
    elif value is None:
        raise TypeError("an index cannot find None, because a row whose field is null or absent has no entry")
    elif not isinstance(value, str | int | float):
        raise TypeError(
            f"an index cannot find a {type(value).__name__}; pass one str, number, bool, date, UUID or enum per field"
        )
    elif isinstance(value, float) and not math.isfinite(value):
        raise ValueError(f"an index cannot find {value}, which JSON cannot store; for an open range, omit the bound")
    return json.dumps(value, ensure_ascii=False)


def within[K](codec: Codec[K], tag: K | None) -> str:
    """Returns the URL parameter for a hash tag. A partial or longer key would silently select other rows."""
    if tag is None:
        return ""
    encoded = codec.encode(tag)
    found = re.fullmatch(rb"\{([^}]+)\}", encoded)
    if found is None and codec in (TEXT, BYTES):
        found = re.fullmatch(rb"([^{}]+)", encoded)
    if found is None:
        raise ValueError(
            f"{tag!r} is not a hash tag; pass exactly the first N components of tuple_keys(tag=N),"
            " or the text between a key's braces"
        )
    return f"tag_base64={b64(found[1])}&"


class Query[K, V]:
    """The asyncio form of `capstan.Query`, which documents the methods."""

    def __init__(
        self,
        scope: Scope,
        form: Format[K, V],
        route: str,
        limit: int | None,
        reverse: bool,
        level: Level | None,
        snapshot: Duration | None,
    ) -> None:
        row_limit(limit)
        self._scope = scope
        self._format = form
        self._route = route
        self._limit = limit
        self._reverse = reverse
        self._level = level
        self._snapshot = snapshot

    async def __aiter__(self) -> AsyncIterator[Row[K, V]]:
        pages = self._pages(self._limit)
        while (rows := await self._next(pages)) is not None:
            for row in rows:
                yield self._format.row(row)

    async def keys(self) -> AsyncIterator[K]:
        pages = self._pages(self._limit, keys_only=True)
        while (rows := await self._next(pages)) is not None:
            for row in rows:
                yield self._format.key(field_bytes(row, "key") or b"")

    async def page(self, size: int, cursor: str | None = None) -> Page[K, V]:
        if int64("size", size) < 1:
            raise ValueError(f"size must be at least 1, not {size}")
        if self._limit is not None:
            raise ValueError("a query that is read in pages takes no limit; each page has its size")
        if cursor is not None and not isinstance(cursor, str):
            raise TypeError(f"cursor must be the cursor of a page, not a {type(cursor).__name__}")
        pages = self._pages(size, cursor=cursor)
        while (rows := await self._next(pages)) == []:
            pass
        return Page([self._format.row(row) for row in rows or ()], pages.cursor)

    def _pages(self, limit: int | None, keys_only: bool = False, cursor: str | None = None) -> Pages[K, V]:
        options = (self._reverse, self._level, self._snapshot, keys_only, cursor)
        return Pages(self._scope, self._format, self._route, limit, *options)

    async def _next(self, pages: Pages[K, V]) -> list[Json] | None:
        if in_body.get()(self._scope.cluster):
            raise RuntimeError(
                "an index query cannot be part of a transaction, because the commit could not check it;"
                " query first and read the rows again with tx.get, or use unique() to keep a value unique"
            )
        return await pages.next()

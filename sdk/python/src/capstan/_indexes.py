"""The secondary indexes of a keyspace, and their administration."""

import dataclasses
import json
from time import monotonic
from typing import Any
from urllib.parse import quote

from ._call import Scope
from ._codecs import Format
from ._errors import OutcomeUnknownError, RefusedError
from ._nodes import Failure, Request
from ._queries import IndexValue, Query, conditions, within
from ._values import Duration, IndexStatus, Json, Level, seconds


class Index[K, V]:
    """The asyncio form of `capstan.Index`, which documents the methods."""

    def __init__(self, scope: Scope, form: Format[K, V], name: str) -> None:
        if not isinstance(name, str) or not name.strip("."):
            raise ValueError(f"{name!r} is not the name of an index")
        self._scope = scope
        self._format = form
        self._name = name
        self._route = "/indexes/" + quote(name, safe="")

    def query(
        self,
        *equal: IndexValue,
        start: IndexValue | None = None,
        end: IndexValue | None = None,
        starts_with: str | None = None,
        tag: K | None = None,
        limit: int | None = None,
        reverse: bool = False,
        level: Level | None = None,
        snapshot: Duration | None = None,
    ) -> Query[K, V]:
        route = f"{self._route}/rows?{conditions(equal, start, end, starts_with)}{within(self._format.keys, tag)}"
        return Query(self._scope, self._format, route, limit, reverse, level, snapshot)

    async def status(self) -> IndexStatus:
        return _status(await _get(self._scope, self._route, self._scope.deadline()))

    async def drop(self) -> bool:
        scope, deadline = self._scope, self._scope.deadline()
        try:
            found = await _get(scope, self._route, deadline)
        except RefusedError as e:
            if e.code != "INDEX_UNKNOWN":
                raise
            return False
        # With the id, a delayed or repeated request cannot drop a later index of the same name.
        request = Request("DELETE", f"{scope.path}{self._route}?id={found['id']}&", scope.cluster.nodes.headers)
        return await self._drop(request, deadline)

    async def _drop(self, request: Request, deadline: float) -> bool:
        cluster = self._scope.cluster
        outcome = await cluster.nodes.exchange(request, deadline)
        if not isinstance(outcome, Failure):
            return True
        if not request.in_doubt:
            raise outcome.error()

        def resume(limit: Duration | None) -> Any:
            return cluster.io.expose(
                self._drop(request, monotonic() + seconds("timeout", limit or self._scope.timeout))
            )

        message = f"the index '{self._name}' may have been dropped; call settle() ({outcome.error()})"
        raise OutcomeUnknownError("OUTCOME_UNKNOWN", message, resume)


async def list_indexes(scope: Scope, deadline: float) -> list[IndexStatus]:
    return [_status(each) for each in (await _get(scope, "/indexes", deadline))["indexes"]]


async def _get(scope: Scope, route: str, deadline: float) -> Json:
    nodes = scope.cluster.nodes
    outcome = await nodes.exchange(Request("GET", f"{scope.path}{route}?", nodes.headers), deadline)
    if isinstance(outcome, Failure):
        raise outcome.error()
    fields: Json = json.loads(outcome.body)
    return fields


def _status(fields: Json) -> IndexStatus:
    return IndexStatus(**{field.name: fields[field.name] for field in dataclasses.fields(IndexStatus)})

"""The creation of a keyspace and of its indexes, unless they exist."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from time import monotonic
from typing import Any

from ._call import Scope
from ._errors import OutcomeUnknownError, RefusedError
from ._indexes import index_route, list_indexes
from ._io import Response, backoff, log
from ._nodes import OUTAGES, Request
from ._values import Duration, Json, seconds, to_json

Indexes = Mapping[str, Sequence[str]]


class Ensure:
    """One call of `ensure`. Every step can be repeated, so settling it starts again."""

    def __init__(self, scope: Scope, options: Json, indexes: Indexes | None) -> None:
        self._scope = scope
        self._options = options
        self._indexes = _checked({} if indexes is None else indexes)
        self._created = False
        if self._indexes and (options["mode"] == "eventual" or options.get("history")):
            raise ValueError("indexes need a STRONG keyspace without history")

    async def run(self, timeout: float) -> bool:
        """Returns true if the keyspace is new. Sends only the changes that are needed."""
        deadline = monotonic() + timeout
        response = await self._put("", self._options, f"the keyspace '{self._scope.name}'", deadline)
        self._scope.cluster.learn(self._scope.name, response)
        self._created |= response.status == 201
        if self._indexes:
            missing = self._missing(json.loads(response.body).get("indexes", ()))
            for name in missing:
                await self._put(index_route(name), {"fields": self._indexes[name]}, f"the index '{name}'", deadline)
            await self._await_builds(bool(missing), deadline)
        return self._created

    def _missing(self, listed: Sequence[Json]) -> list[str]:
        """Returns the indexes to create. Raises before any is created if one has other fields."""
        existing = {index["name"]: index["fields"] for index in listed}
        for name, fields in self._indexes.items():
            if existing.get(name, fields) != fields:
                raise RefusedError(
                    "INDEX_EXISTS",
                    f"the index '{name}' of '{self._scope.name}' has the fields {existing[name]}, not {fields};"
                    " give the new index another name, or drop the old one first",
                )
        return [name for name in self._indexes if name not in existing]

    async def _put(self, route: str, body: Json, what: str, deadline: float) -> Response:
        nodes = self._scope.cluster.nodes
        request = Request("PUT", f"{self._scope.path}{route}?", nodes.headers, to_json(body))
        outcome = await nodes.exchange(request, deadline)
        if isinstance(outcome, Response):
            return outcome
        if not request.in_doubt or outcome.code in ("KEYSPACE_EXISTS", "INDEX_EXISTS"):
            raise outcome.error()
        message = f"{what} may have been created; call ensure again ({outcome.error()})"
        raise OutcomeUnknownError("OUTCOME_UNKNOWN", message, self._resume)

    def _resume(self, timeout: Duration | None) -> Any:
        return self._scope.cluster.io.expose(self.run(seconds("timeout", timeout or self._scope.timeout)))

    async def _await_builds(self, changed: bool, deadline: float) -> None:
        """Waits for the builds. Unless this call began one, a shard that is down does not delay an application."""
        waiting, polls = set(self._indexes), 0
        while True:
            found = []
            try:
                found = await list_indexes(self._scope, deadline)
            except RefusedError as e:
                if e.code not in OUTAGES:
                    raise
            waiting -= {each.name for each in found if each.ready}
            if not waiting:
                return
            unknown = {each.name for each in found if each.ready_shards + len(each.silent_shards) >= each.shards}
            pause = backoff(polls, 0.02, 1)
            if (waiting <= unknown and not changed) or monotonic() + pause >= deadline:
                break
            polls += 1
            await self._scope.cluster.io.sleep(pause)
        log.warning(
            "The indexes %s of '%s' are not known to be ready, and refuse queries until built; see kv index list",
            sorted(waiting),
            self._scope.name,
        )


def _checked(indexes: Indexes) -> dict[str, list[str]]:
    example = "such as {'by-status': ['/status', '/created']}"
    if not isinstance(indexes, Mapping):
        raise TypeError(f"indexes must map names to fields, {example}")
    for name, fields in indexes.items():
        index_route(name)
        listed = isinstance(fields, Sequence) and not isinstance(fields, str) and len(fields) > 0
        if not listed or not all(isinstance(field, str) and field[:1] in ("", "/") for field in fields):
            raise ValueError(f"the index '{name}' needs a list of JSON pointers, {example}, not {fields!r}")
    return {name: list(fields) for name, fields in indexes.items()}

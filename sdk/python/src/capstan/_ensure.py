"""The creation of a keyspace and of its indexes, unless they exist."""

from collections.abc import Mapping, Sequence
from time import monotonic
from typing import Any

from ._call import Scope
from ._errors import OutcomeUnknownError, RefusedError
from ._indexes import list_indexes
from ._io import backoff, log
from ._nodes import OUTAGES, Failure, Request
from ._values import Duration, IndexStatus, Json, seconds, to_json

Indexes = Mapping[str, Sequence[str]]


class Ensure:
    """One call of `ensure`. The node makes the changes that are needed, so settling repeats the request."""

    def __init__(self, scope: Scope, options: Json, indexes: Indexes | None) -> None:
        definitions = _definitions({} if indexes is None else indexes)
        fields = {**options, "indexes": definitions} if definitions else options
        body = to_json(fields)
        self._scope = scope
        self._indexes = [each["name"] for each in definitions]
        self._request = Request("PUT", scope.path + "?", scope.cluster.nodes.headers, body)
        self._extension = None
        if "feed_millis" in options or "feed_max_bytes" in options:
            self._extension = to_json({"feed_at_least": True, **fields})

    async def run(self, timeout: float) -> bool:
        """Returns true if the keyspace is new."""
        deadline = monotonic() + timeout
        strong, created = await self._put(timeout, deadline)
        if self._indexes and strong:  # With `any_layout`, an EVENTUAL keyspace is accepted without them.
            await self._await_builds(created, timeout, deadline)
        return created

    async def _put(self, timeout: float, deadline: float) -> tuple[bool, bool]:
        """Returns whether the keyspace is STRONG, and whether it is new."""
        scope = self._scope
        outcome = await scope.cluster.nodes.exchange(self._request, deadline)
        if isinstance(outcome, Failure) and outcome.code == "KEYSPACE_EXISTS" and self._extension is not None:
            # Only a second request has `feed_at_least`, because a node of release 4 refuses that field.
            plain = self._request
            self._request = Request("PUT", scope.path + "?", scope.cluster.nodes.headers, self._extension)
            extended = await scope.cluster.nodes.exchange(self._request, deadline)
            if isinstance(extended, Failure) and "feed_at_least" in str(extended.error()):
                self._request = plain
            else:
                outcome = extended
        if isinstance(outcome, Failure):
            if not self._request.in_doubt or outcome.code in ("KEYSPACE_EXISTS", "INDEX_EXISTS"):
                raise outcome.error()

            def resume(limit: Duration | None) -> Any:
                return scope.cluster.io.expose(self.run(seconds("timeout", limit or timeout)))

            message = f"the keyspace '{scope.name}' may have been created or changed; call ensure again"
            raise OutcomeUnknownError("OUTCOME_UNKNOWN", f"{message} ({outcome.error()})", resume)
        return scope.cluster.learn(scope.name, outcome).strong, outcome.status == 201

    async def _await_builds(self, created: bool, timeout: float, deadline: float) -> None:
        """Waits for the builds. Unless the keyspace is new, a shard that is down does not delay an application."""
        waiting, polls = set(self._indexes), 0
        while True:
            found = []
            try:
                found = await list_indexes(self._scope, deadline)
                vanished = not waiting <= {each.name for each in found}
            except RefusedError as e:
                vanished = e.code == "KEYSPACE_GONE"
                if not vanished and e.code not in OUTAGES:
                    raise
            for each in found:
                if each.ready and each.name in waiting:
                    waiting.remove(each.name)
                    _warn_if_empty(self._scope.name, each)
            if not waiting:
                return
            unknown = {each.name for each in found if each.ready_shards + len(each.silent_shards) >= each.shards}
            pause = backoff(polls, 0.02, 1)
            if (waiting <= unknown and not created) or monotonic() + pause >= deadline:
                break
            polls += 1
            await self._scope.cluster.io.sleep(pause)
            if vanished:  # A conversion may have replaced the keyspace, which the node must then judge again.
                strong, _ = await self._put(timeout, deadline)
                if not strong:
                    return
        log.warning(
            "The indexes %s of '%s' are not known to be ready, and refuse queries until built; see kv index list",
            sorted(waiting),
            self._scope.name,
        )


def _warn_if_empty(keyspace: str, index: IndexStatus) -> None:
    if index.skipped_rows and not index.indexed_rows and not index.oversized_rows:
        log.warning(
            "The index '%s' of '%s' is empty, because no row has all of its fields %s; check their spelling and case",
            index.name,
            keyspace,
            index.fields,
        )


def _definitions(indexes: Indexes) -> list[Json]:
    if not isinstance(indexes, Mapping) or not all(isinstance(each, list | tuple) for each in indexes.values()):
        raise TypeError("indexes must map names to lists of JSON pointers, such as {'by-status': ['/status']}")
    return [{"name": name, "fields": fields} for name, fields in indexes.items()]

"""Named consumers, whose bookmark and membership the node keeps."""

import contextlib
import os
from collections.abc import Callable
from time import monotonic
from typing import Any
from urllib.parse import quote

from ._attempt import Conflict
from ._call import Call, Scope, result_of
from ._codecs import Format
from ._errors import CapstanError, LockLostError, OutcomeUnknownError, RefusedError
from ._io import Flag, backoff, log
from ._nodes import OUTAGES
from ._transaction import Body, Transaction, transact
from ._values import Change, Duration, Json, Start, b64, duration_text, seconds, to_json
from ._watch import check_start

_BATCH_CHANGES_MAX = 100
_WAIT_SECONDS = 1.0
# A consumer that the feed has left behind continues after `kv consumer reset`.
_PASSING = ("DISK_FULL", "TRANSACTION_CONFLICT", "CONDITION_FAILED", "REVISION_COMPACTED")


def _is_keyspace_full(error: Exception) -> bool:
    return isinstance(error, RefusedError) and "is over its size limit" in error.message


async def _no_writes(tx: Transaction) -> None:
    pass


class Consumer[K, V]:
    """The asyncio form of `capstan.Consumer`. Canceling its task also stops it."""

    def __init__(
        self,
        scope: Scope,
        form: Format[K, V],
        name: str,
        prefix: K | None,
        start: Start,
        stored_in: str | None,
        instance_timeout: Duration,
        previous: bool,
    ) -> None:
        if not isinstance(name, str) or not name.strip("."):
            raise ValueError(f"{name!r} is not the name of a consumer")
        self._scope = scope
        self._format = form
        self._name = name
        self._heartbeat_seconds = seconds("instance_timeout", instance_timeout) / 3
        self._identity: Json = {} if stored_in is None else {"stored_in": stored_in}
        self._settings: Json = {
            "from": check_start(start),
            "instance_timeout": duration_text("instance_timeout", instance_timeout),
        }
        if previous:
            self._settings["previous"] = True
        if prefix is not None:
            self._settings["prefix_base64"] = b64(form.keys.encode(prefix))
        self._stopped = scope.cluster.io.flag()
        self._last_poll = 0.0

    def stop(self) -> None:
        self._stopped.set()

    async def transact(self, handler: Callable[[Transaction, Change[K, V]], object]) -> None:
        async def deliver(changes: list[Json], advance: Json) -> None:
            async def body(tx: Transaction) -> None:
                for change in changes:
                    await self._scope.cluster.io.resolve(handler(tx, self._format.change(change)))

            await self._commit(body, advance)

        await self._run(deliver)

    async def listen(self, handler: Callable[[Change[K, V]], object]) -> None:
        async def deliver(changes: list[Json], advance: Json) -> None:
            for change in changes:
                await self._scope.cluster.io.resolve(handler(self._format.change(change)))
            await self._commit(_no_writes, advance)

        self._settings["at_least_once"] = True
        await self._run(deliver)

    async def _commit(self, body: Body, advance: Json) -> None:
        scope = self._scope
        await transact(scope.cluster, scope.tokens, body, scope.timeout, advance)

    async def _run(self, deliver: Callable[[list[Json], Json], Any]) -> None:
        if "instance" in self._identity:
            raise RuntimeError("a consumer runs only once; create another with consumer()")
        self._identity["instance"] = os.urandom(16).hex()
        ended = self._scope.cluster.io.flag()
        self._scope.cluster.io.spawn(lambda: self._send_heartbeats(ended))
        try:
            await self._consume(deliver)
        finally:
            ended.set()
            with contextlib.suppress(CapstanError):  # The instance expires otherwise.
                await self._post("leave", {**self._identity})

    async def _consume(self, deliver: Callable[[list[Json], Json], Any]) -> None:
        singles = 0  # The number of changes to take one at a time, to find the one that fails.
        failures = 0
        while not self._stopped.is_set():
            page = await self._poll_through_outages(1 if singles else _BATCH_CHANGES_MAX)
            if "position" not in page:
                continue
            changes = page["changes"]
            advance = {"op": "advance", "keyspace": self._scope.name, "position": page["position"]}
            try:
                await deliver(list(filter(self._format.is_visible, changes)), advance)
            except LockLostError:
                raise
            except Exception as e:
                if isinstance(e, Conflict) and e.step is advance:
                    continue  # Another instance or an operator has moved the bookmark.
                # An unknown commit needs no settling: only one commit can move the bookmark from here.
                if singles or len(changes) == 1:
                    await self._report(page["position"], e, failures)
                    failures += 1
                singles = singles or len(changes)
            else:
                singles, failures = max(0, singles - 1), 0

    async def _report(self, position: str, error: Exception, failures: int) -> None:
        log.warning("Consumer '%s' could not handle a change, and will try again", self._name, exc_info=error)
        outage = isinstance(error, OutcomeUnknownError) or (isinstance(error, RefusedError) and error.code in OUTAGES)
        if not outage and not _is_keyspace_full(error):
            with contextlib.suppress(CapstanError):  # The next failure is reported again.
                text = f"{type(error).__name__}: {error}"[:500].encode(errors="replace").decode()
                await self._post("failure", {"position": position, "error": text})
        await self._stopped.wait(backoff(failures, 0.1, 10))

    async def _poll_through_outages(self, limit: int) -> Json:
        failures = 0
        while not self._stopped.is_set():
            try:
                return await self._poll(limit, min(_WAIT_SECONDS, self._heartbeat_seconds))
            except RefusedError as e:
                if e.code not in OUTAGES and e.code not in _PASSING and not _is_keyspace_full(e):
                    raise
                log.warning("Consumer '%s' could not poll, and will try again: %s", self._name, e)
            await self._stopped.wait(backoff(failures, 0.1, 2))
            failures += 1
        return {}

    async def _send_heartbeats(self, ended: Flag) -> None:
        """Keeps the instance's keys while a handler runs, or waits for its next attempt."""
        while not await ended.wait(self._heartbeat_seconds / 2):
            if monotonic() - self._last_poll > self._heartbeat_seconds:
                with contextlib.suppress(CapstanError):  # The next poll reports what persists.
                    await self._poll(0, 0)

    async def _poll(self, limit: int, wait: float) -> Json:
        self._last_poll = monotonic()
        body = {**self._identity, **self._settings, "limit": limit}
        if wait:
            body["wait"] = duration_text("wait", wait)
        page = await self._post("poll", body, wait)
        self._settings["create"] = False  # An operator's deletion of the consumer stops this instance.
        return page

    async def _post(self, action: str, body: Json, wait: float = 0) -> Json:
        route = f"/consumers/{quote(self._name, safe='')}/{action}?"
        call = Call(self._scope, "POST", route, result_of, to_json(body))
        call.level, call.bound, call.wait = "strong", False, wait
        return await call.run(self._scope.deadline() + wait)

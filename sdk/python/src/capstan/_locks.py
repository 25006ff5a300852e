"""Locks and elections, in the same two rows as the Java client's.

The holder row has no TTL, and its version is the fencing token. The liveness row has the TTL, and only it
is renewed, so that renewals do not conflict with the transactions that require the lock.
"""

import contextlib
import dataclasses
import math
import os
from collections.abc import Awaitable, Callable, Coroutine, Generator
from time import monotonic
from typing import Any

from ._call import Call, Scope, result_of
from ._cluster import Description
from ._codecs import Format
from ._errors import CapstanError, ConditionFailedError, OutcomeUnknownError, RefusedError
from ._io import Response, backoff, log
from ._nodes import OUTAGES
from ._values import Duration, Json, Leader, b64, duration_text, field_bytes, seconds, to_json

_ID_LENGTH = 32
_GONE = ("KEYSPACE_GONE", "KEYSPACE_UNKNOWN")


def _token(version: str) -> int:
    return int(version[2:18], 16) << 10 | int(version[18:], 16)


class _Rows:
    """The rows of one lock or election."""

    def __init__(self, scope: Scope, kind: str, name: str, ttl: Duration) -> None:
        if not isinstance(name, str) or not name or "}" in name:
            raise ValueError(f"the name of the {kind} must be nonempty text without }}, not {name!r}")
        self.scope = dataclasses.replace(scope, level=None, quorum=None)
        self.label = f"{kind} '{name}' in '{scope.name}'"
        self.ttl = seconds("ttl", ttl)
        if self.ttl < 1:
            raise ValueError(f"the ttl of the {kind} must be at least a second, not {ttl!r}")
        self.holder = {"key": f"{{{name}}}{kind}/capstan.holder"}
        self.alive = {"key": f"{{{name}}}{kind}/capstan.alive"}

    def put_alive(self, holder_id: str) -> Json:
        return {"op": "put", **self.alive, "value": holder_id, "ttl": duration_text("ttl", self.ttl)}

    def write[T](self, keyspace: Description, finish: Callable[[Response], T], *steps: Json) -> Call[T]:
        call = self.scope.write("POST", "/transact?", finish, to_json({"steps": steps}))
        call.pinned = keyspace
        return call

    async def acquire(self, value: bytes, timeout: Duration | None) -> Hold:
        end = math.inf if timeout is None else monotonic() + (seconds("timeout", timeout) if timeout else 0)
        polls = 0
        while True:
            error = RefusedError("LOCK_HELD", f"the {self.label} has another holder; try again later")
            try:
                if await self._is_free() and (hold := await self._try(value, end)):
                    return hold
            except RefusedError as e:
                if e.code not in OUTAGES and e.code != "KEYSPACE_GONE":
                    raise
                error = e
            if monotonic() >= end:
                raise error
            pause = backoff(polls, 0.025, 0.25)
            await self.scope.cluster.io.sleep(max(0, min(pause, end - monotonic())))
            polls += 1

    async def _is_free(self) -> bool:
        """Reads before writing, because a queued write would delay the holder's transactions."""
        await self.scope.cluster.describe_transactional(self.scope.name, self.scope.deadline())
        route = f"/keys/-?key_base64={b64(self.alive['key'].encode())}&"
        return await self.scope.read(route, lambda row: row.status != 200, "strong", ()).run()

    async def _try(self, value: bytes, end: float) -> Hold | None:
        deadline = self.scope.deadline()
        keyspace = await self.scope.cluster.describe_transactional(self.scope.name, deadline)
        holder_id, sent = os.urandom(_ID_LENGTH // 2).hex(), monotonic()

        call = self.write(
            keyspace,
            lambda done: str(result_of(done)["results"][1]["version"]),
            {**self.put_alive(holder_id), "if_exists": False},
            {"op": "put", **self.holder, "value_base64": b64(holder_id.encode() + value)},
        )
        try:
            version = await self._settled(call, call.run(deadline), end)
        except ConditionFailedError:
            return None
        except RefusedError:
            raise
        except BaseException as e:  # The caller leaves, and may have acquired the lock.
            self.scope.cluster.io.spawn(lambda: self._abandon(call, keyspace, holder_id))
            if isinstance(e, OutcomeUnknownError):
                raise RefusedError("UNAVAILABLE", f"could not acquire the {self.label}: no node confirmed it") from e
            raise
        if monotonic() < sent + self.ttl:
            return Hold(self, keyspace, holder_id, version, sent)
        await self._abandon(None, keyspace, holder_id)
        raise RefusedError("UNAVAILABLE", f"acquiring the {self.label} took longer than its ttl")

    async def _settled(self, call: Call[str], attempt: Awaitable[str], end: float) -> str:
        """Settles an acquisition of unknown outcome, or the caller would wait for its own lock."""
        while True:
            try:
                return await attempt
            except OutcomeUnknownError as e:
                if not call.may_settle or monotonic() >= end:
                    raise
                log.info("Settling an acquisition of the %s: %s", self.label, e)
            await self.scope.cluster.io.sleep(backoff(0, 0.1, 0.1))
            attempt = call.settle(min(end, self.scope.deadline()))

    async def _abandon(self, call: Call[str] | None, keyspace: Description, holder_id: str) -> None:
        """Releases an acquisition that has no hold. If that fails, its TTL frees the lock."""
        steps = {"op": "delete", **self.alive, "if_value": holder_id}, {"op": "delete", **self.holder}
        with contextlib.suppress(CapstanError):
            if call is not None and call.in_doubt:
                await self._settled(call, call.settle(self.scope.deadline()), monotonic() + self.ttl)
            await self.write(keyspace, result_of, *steps).run()


class Hold:
    """The asyncio form of `capstan.Hold`."""

    def __init__(self, rows: _Rows, keyspace: Description, holder_id: str, version: str, sent: float) -> None:
        self._rows = rows
        self._keyspace = keyspace
        self._id = holder_id
        self._version = version
        self._renewed = sent
        self._released = False
        self._pid = os.getpid()
        self._ended = rows.scope.cluster.io.flag()
        rows.scope.cluster.io.spawn(self._keep_alive)

    @property
    def token(self) -> int:
        return _token(self._version)

    @property
    def held(self) -> bool:
        if monotonic() >= self._renewed + self._rows.ttl:
            self._ended.set()
        return not self._ended.is_set()

    def _check(self) -> Json:
        return {"op": "check", **self._rows.holder, "if_version": self._version}

    async def _keep_alive(self) -> None:
        rows = self._rows
        pause = self._renewed + rows.ttl / 3 - monotonic()
        while not await self._ended.wait(max(0, pause)) and self.held:
            sent = monotonic()
            renewal = {**rows.put_alive(self._id), "if_value": self._id}
            try:
                call = rows.write(self._keyspace, result_of, self._check(), renewal)
                await call.run(min(sent + rows.scope.timeout, self._renewed + rows.ttl))
            except CapstanError as e:
                if e.code in ("CONDITION_FAILED", "CLIENT_CLOSED", *_GONE):
                    self._ended.set()
                else:
                    log.warning("Could not renew the %s: %s", rows.label, e)
                pause = rows.ttl / 20
            else:
                if self.held:
                    self._renewed = sent
                pause = sent + rows.ttl / 3 - monotonic()

    async def wait_lost(self, timeout: Duration | None = None) -> bool:
        end = math.inf if timeout is None else monotonic() + seconds("timeout", timeout)
        while self.held and monotonic() < end:
            await self._ended.wait(max(0, min(end, self._renewed + self._rows.ttl) - monotonic()))
        return not self.held

    async def release(self) -> None:
        if self._pid != os.getpid():
            return  # A forked child does not own its parent's lock.
        self._released = True
        self._ended.set()
        rows = self._rows
        steps = {"op": "delete", **rows.holder, "if_version": self._version}, {"op": "delete", **rows.alive}
        try:
            await rows.write(self._keyspace, lambda done: None, *steps).run()
        except RefusedError as e:
            if e.code not in _GONE:
                raise

    async def __aenter__(self) -> Hold:
        return self

    async def __aexit__(self, *exception: object) -> None:
        try:
            await self.release()
        except CapstanError as e:  # An exception here would suggest that the guarded work has failed.
            log.warning("Could not release the %s, which expires after its ttl: %s", self._rows.label, e)


class Acquisition(Coroutine[Any, Any, Hold]):
    """A coroutine that returns a hold, and can also be used directly in `async with`."""

    def __init__(self, work: Coroutine[Any, Any, Hold]) -> None:
        self._work = work

    def send(self, value: Any, /) -> Any:
        return self._work.send(value)

    def throw(self, *exception: Any) -> Any:
        return self._work.throw(*exception)

    def close(self) -> None:
        self._work.close()

    def __await__(self) -> Generator[Any, None, Hold]:
        return self._work.__await__()

    async def __aenter__(self) -> Hold:
        self._hold = await self._work
        return self._hold

    async def __aexit__(self, *exception: object) -> None:
        await self._hold.__aexit__(*exception)


class Lock:
    """The asyncio form of `capstan.Lock`."""

    def __init__(self, scope: Scope, name: str, ttl: Duration) -> None:
        self._rows = _Rows(scope, "lock", name, ttl)

    def acquire(self, timeout: Duration | None = None) -> Acquisition:
        return Acquisition(self._rows.acquire(b"", timeout))


class Election[V]:
    """The asyncio form of `capstan.Election`."""

    def __init__(self, scope: Scope, form: Format[Any, V], name: str, ttl: Duration) -> None:
        self._rows = _Rows(scope, "election", name, ttl)
        self._format = form

    def campaign(self, value: V, timeout: Duration | None = None) -> Acquisition:
        return Acquisition(self._rows.acquire(self._format.values.encode(value), timeout))

    async def leader(self) -> Leader[V] | None:
        rows = self._rows
        body = to_json({"steps": [{"op": "get", **rows.holder}, {"op": "get", **rows.alive}]})
        call = Call(rows.scope, "POST", "/transact?", result_of, body)
        call.level = "strong"
        holder, alive = (await call.run())["results"]
        stored = field_bytes(holder, "value")
        if stored is None or not alive["found"]:
            return None
        return Leader(self._format.value(rows.holder["key"].encode(), stored[_ID_LENGTH:]), _token(holder["version"]))

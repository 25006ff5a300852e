"""Watches: streams of Server-Sent Events that resume at another node after a failure."""

import json
import typing
from collections import deque
from collections.abc import Callable
from time import monotonic
from urllib.parse import quote

from ._call import Scope
from ._codecs import Format
from ._io import NetworkError, Stream, backoff, log
from ._nodes import Failure
from ._values import Change, Json, Start, b64

# A node sends a heartbeat every 10 seconds.
_SILENCE_SECONDS_MAX = 25.0


def check_start(start: Start) -> Start:
    if start not in typing.get_args(Start):
        raise ValueError(f"start must be 'now', 'oldest' or 'scan', not {start!r}")
    return start


class _Interrupted(Exception):
    def __init__(self, failure: Failure) -> None:
        self.failure = failure


class Watch[K, V]:
    """The asyncio form of `capstan.Watch`."""

    def __init__(
        self,
        scope: Scope,
        form: Format[K, V],
        key: K | None,
        prefix: K | None,
        start: Start,
        after: str | None,
        on_scanned: Callable[[], object] | None,
        previous: bool,
    ) -> None:
        if key is not None and prefix is not None:
            raise ValueError("a watch takes either key or prefix")
        if after == "":
            raise ValueError("after cannot be empty; pass a watch's bookmark, or None")
        self._scope = scope
        self._format = form
        self._target = scope.path + ("/watch?previous=true&" if previous else "/watch?")
        for name, bound in (("key", key), ("prefix", prefix)):
            if bound is not None:
                self._target += f"{name}_base64={b64(form.keys.encode(bound))}&"
        self._start = check_start(start)
        self._on_scanned = on_scanned
        self._bookmark = after
        self._received = after
        """The position after the changes in `_changes`."""
        self._changes: deque[Json] = deque()
        self._headers = dict(scope.cluster.nodes.headers)
        self._stream: Stream | None = None
        self._buffer = bytearray()
        self._token: list[str] = []
        """The session token of this connection's last event, if any. Each covers those before it."""
        self._node = 0
        self._started = False
        self._closed = scope.cluster.io.flag()

    @property
    def bookmark(self) -> str | None:
        return self._bookmark

    def close(self) -> None:
        self._closed.set()
        self._disconnect()

    async def __aenter__(self) -> Watch[K, V]:
        try:
            while not self._started and not self._closed.is_set():
                await self._receive()
        except BaseException:
            self.close()
            raise
        return self

    async def __aexit__(self, *exception: object) -> None:
        self.close()

    def __aiter__(self) -> Watch[K, V]:
        return self

    async def __anext__(self) -> Change[K, V]:
        while not self._changes and not self._closed.is_set():
            await self._receive()
        if self._closed.is_set():
            raise StopAsyncIteration
        change = self._format.change(self._changes[0])
        self._changes.popleft()
        if not self._changes:
            self._bookmark = self._received
        return change

    async def _receive(self) -> None:
        """Handles one event. Only the first is subject to the timeout; later ones outlast any outage."""
        nodes, deadline = self._scope.cluster.nodes, self._scope.deadline()
        failures = 0
        while not self._closed.is_set():
            try:
                nodes.require_open()
                stream = self._stream or await self._connect(deadline, failures)
                return await self._handle(await self._event(stream))
            except NetworkError as e:
                failure = Failure("UNAVAILABLE", f"{nodes.urls[self._node]}: {e}", True, True)
            except _Interrupted as e:
                failure = e.failure
            except BaseException:
                self._disconnect()
                raise
            self._disconnect()
            if self._closed.is_set():
                return
            if failure.code == "KEYSPACE_GONE" and not self._started:
                self._scope.cluster.known.pop(self._scope.name, None)
            elif not failure.transient:
                raise failure.error()
            if not self._started and monotonic() >= deadline:
                raise failure.error()
            log.info("Resuming the watch of '%s' after %s", self._scope.name, failure.error())
            self._node = nodes.avoid(self._node)
            await self._closed.wait(backoff(failures // len(nodes.urls), 0.02, 2))
            failures += 1

    async def _connect(self, deadline: float, failures: int) -> Stream:
        cluster, nodes = self._scope.cluster, self._scope.cluster.nodes
        limit = nodes.attempt_limit(self._scope.timeout, min(failures, 3))
        if not self._started:
            incarnation = (await cluster.describe(self._scope.name, deadline)).incarnation
            self._headers |= {} if incarnation is None else {"Capstan-Incarnation": incarnation}
            self._node = self._node if failures else nodes.preferred
            limit = max(0.01, min(limit, deadline - monotonic()))
        position = f"from={self._start}" if self._received is None else f"after={quote(self._received)}"
        url, target = nodes.urls[self._node], f"{self._target}{position}&timeout={int(limit * 900) + 1}ms"
        stream = self._stream = await cluster.io.stream(url, target, self._headers, limit, _SILENCE_SECONDS_MAX)
        self._buffer.clear()
        self._token = []
        if self._closed.is_set():
            self._disconnect()
        if stream.status != 200:
            while len(self._buffer) < 1 << 16 and (data := await stream.read()):
                self._buffer += data
            raise _Interrupted(Failure.of(url, stream.status, bytes(self._buffer)))
        return stream

    async def _event(self, stream: Stream) -> dict[str, str]:
        searched = 0
        while (end := self._buffer.find(b"\n\n", searched)) < 0:
            searched = max(0, len(self._buffer) - 1)
            data = await stream.read()
            if not data:
                raise NetworkError(EOFError("the node ended the stream"), sent=True)
            self._buffer += data
        lines = self._buffer[:end].decode().split("\n")
        del self._buffer[: end + 2]
        return {name: value.removeprefix(" ") for name, _, value in (line.partition(":") for line in lines)}

    async def _handle(self, event: dict[str, str]) -> None:
        kind = event.get("event")
        if kind == "failure":
            raise _Interrupted(Failure.of("the node", 500, event["data"].encode()))
        if kind == "change":
            data = json.loads(event["data"])
            if "session" in data and self._scope.cluster.merges_tokens:
                self._scope.tokens.replace(self._token, data["session"])
                self._token = [data["session"]]
            self._changes.extend(filter(self._format.is_visible, data["changes"]))
        elif kind == "scanned" and self._on_scanned is not None:
            await self._scope.cluster.io.resolve(self._on_scanned())
        self._started = True
        self._received = event.get("id", self._received)
        if not self._changes:
            self._bookmark = self._received

    def _disconnect(self) -> None:
        stream, self._stream = self._stream, None
        if stream is not None:
            stream.close()

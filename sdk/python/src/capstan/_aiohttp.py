"""The asyncio form's I/O, on aiohttp."""

import asyncio
import contextlib
import inspect
import ssl
from collections.abc import Callable, Coroutine
from typing import Any

import aiohttp
from yarl import URL

from ._io import Flag, Gate, NetworkError, Response, Stream

_CONNECTIONS_MAX = 128
_FAILURES = (aiohttp.ClientError, OSError)  # OSError includes TimeoutError.


class AsyncIo:
    def __init__(self, tls: ssl.SSLContext | None) -> None:
        self._tls = tls
        self._loop: asyncio.AbstractEventLoop | None = None
        self._sessions: dict[int, aiohttp.ClientSession] = {}
        self._tasks: set[asyncio.Task[None]] = set()

    def _session(self, connections: int) -> aiohttp.ClientSession:
        """Returns the pool with that limit per node. Watches use 0, so that they cannot starve calls."""
        loop = asyncio.get_running_loop()
        if self._loop is not loop:
            if self._loop is not None:
                raise RuntimeError("this client belongs to another event loop; connect once in each loop")
            self._loop = loop
        session = self._sessions.get(connections)
        if session is None:
            connector = aiohttp.TCPConnector(limit=0, limit_per_host=connections, ssl=self._tls or True)
            session = aiohttp.ClientSession(connector=connector, cookie_jar=aiohttp.DummyCookieJar())
            # aiohttp would resend a PUT or DELETE after a disconnection, and hide that the first attempt
            # may have been applied. It has no public switch for that.
            session._retry_connection = False
            self._sessions[connections] = session
        return session

    async def send(
        self,
        url: str,
        method: str,
        target: str,
        headers: dict[str, str],
        body: bytes | None,
        connect: float,
        total: float,
    ) -> Response:
        try:
            response = await self._session(_CONNECTIONS_MAX).request(
                method,
                URL(url + target, encoded=True),
                headers=headers,
                data=body,
                allow_redirects=False,
                timeout=aiohttp.ClientTimeout(total=total, sock_connect=connect),
                max_field_size=1 << 15,
            )
            # Reading releases the connection, and closes it after a failure or cancellation.
            return Response(response.status, response.headers, await response.read())
        except _FAILURES as e:
            raise _network_error(e) from e

    async def stream(self, url: str, target: str, headers: dict[str, str], first: float, idle: float) -> Stream:
        request = self._session(0).get(
            URL(url + target, encoded=True),
            headers=headers,
            allow_redirects=False,
            timeout=aiohttp.ClientTimeout(sock_read=idle),
        )
        try:
            return _Stream(await asyncio.wait_for(request, first))
        except _FAILURES as e:
            raise _network_error(e) from e

    async def sleep(self, duration: float) -> None:
        await asyncio.sleep(duration)

    async def resolve(self, result: Any) -> Any:
        return await result if inspect.isawaitable(result) else result

    def expose(self, work: Coroutine[Any, Any, Any]) -> Any:
        return work

    def spawn(self, work: Callable[[], Coroutine[Any, Any, None]]) -> None:
        task = asyncio.get_running_loop().create_task(work())
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    def gate(self) -> Gate:
        return _Gate()

    def flag(self) -> Flag:
        return _Flag()

    async def close(self) -> None:
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)
        while self._sessions:
            await self._sessions.popitem()[1].close()


def _network_error(error: Exception) -> NetworkError:
    unsent = isinstance(error, aiohttp.ClientConnectorError | aiohttp.ConnectionTimeoutError)
    return NetworkError(error, sent=not unsent, untrusted=isinstance(error, aiohttp.ClientConnectorCertificateError))


class _Stream:
    def __init__(self, response: aiohttp.ClientResponse) -> None:
        self.status = response.status
        self._response = response

    async def read(self) -> bytes:
        try:
            return await self._response.content.readany()
        except _FAILURES as e:
            raise NetworkError(e, sent=True) from e

    def close(self) -> None:
        self._response.close()


class _Gate:
    def __init__(self) -> None:
        self._lock = asyncio.Lock()

    async def acquire(self, timeout: float) -> bool:
        try:
            async with asyncio.timeout(timeout):
                return await self._lock.acquire()
        except TimeoutError:
            return False

    def release(self) -> None:
        self._lock.release()


class _Flag:
    def __init__(self) -> None:
        self._event = asyncio.Event()

    def set(self) -> None:
        self._event.set()

    def is_set(self) -> bool:
        return self._event.is_set()

    async def wait(self, timeout: float) -> bool:
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(timeout):
                await self._event.wait()
        return self.is_set()

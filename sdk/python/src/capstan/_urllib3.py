"""The blocking form's I/O, on urllib3 and threads."""

import contextlib
import inspect
import os
import ssl
import threading
import time
from collections.abc import Callable, Coroutine
from typing import Any

import urllib3
from urllib3.exceptions import ConnectTimeoutError, HTTPError

from ._io import Flag, Gate, NetworkError, Response, Stream, mutex, run

_IDLE_CONNECTIONS_MAX = 128


class BlockingIo:
    def __init__(self, tls: ssl.SSLContext | None) -> None:
        self._tls = tls
        self._pools: dict[str, urllib3.HTTPConnectionPool] = {}
        self._pid = os.getpid()

    def _pool(self, url: str) -> urllib3.HTTPConnectionPool:
        if self._pid != os.getpid():
            # The inherited connections belong to the parent process.
            self._pools, self._pid = {}, os.getpid()
        pool = self._pools.get(url)
        if pool is None:
            options = {"ssl_context": self._tls} if url.startswith("https:") else {}
            pool = urllib3.connection_from_url(url, maxsize=_IDLE_CONNECTIONS_MAX, retries=False, **options)
            pool = self._pools.setdefault(url, pool)
        return pool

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
        # urllib3 applies the connect timeout to sending the body too.
        timeout = urllib3.Timeout(connect=connect, read=total, total=total)
        try:
            response = self._pool(url).urlopen(
                method, target, body, headers, redirect=False, assert_same_host=False, timeout=timeout
            )
        except (HTTPError, OSError) as e:
            raise _network_error(e) from e
        return Response(response.status, response.headers, response.data)

    async def stream(self, url: str, target: str, headers: dict[str, str], first: float, idle: float) -> Stream:
        try:
            response = self._pool(url).urlopen(
                "GET", target, headers=headers, redirect=False, timeout=first, preload_content=False
            )
        except (HTTPError, OSError) as e:
            raise _network_error(e) from e
        socket = getattr(response.connection, "sock", None)
        if socket is not None:
            socket.settimeout(idle)
        return _Stream(response)

    async def sleep(self, duration: float) -> None:
        time.sleep(duration)

    async def resolve(self, result: Any) -> Any:
        if inspect.iscoroutine(result):
            result.close()
            raise TypeError("a blocking client cannot run an async function; use capstan.aio.connect")
        return result

    def expose(self, work: Coroutine[Any, Any, Any]) -> Any:
        return run(work)

    def spawn(self, work: Callable[[], Coroutine[Any, Any, None]]) -> None:
        threading.Thread(target=lambda: run(work()), name="capstan", daemon=True).start()

    def gate(self) -> Gate:
        return _Gate()

    def flag(self) -> Flag:
        return _Flag()

    async def close(self) -> None:
        pools, self._pools = self._pools, {}
        if self._pid == os.getpid():
            for pool in pools.values():
                pool.close()


def _network_error(error: Exception) -> NetworkError:
    # ConnectTimeoutError includes refused connections and unknown host names.
    untrusted = any(isinstance(cause, ssl.SSLCertVerificationError) for cause in error.args)
    return NetworkError(error, sent=not (untrusted or isinstance(error, ConnectTimeoutError)), untrusted=untrusted)


class _Stream:
    def __init__(self, response: urllib3.BaseHTTPResponse) -> None:
        self.status = response.status
        self._response = response
        self._pid = os.getpid()

    async def read(self) -> bytes:
        try:
            return self._response.read1(1 << 16)
        except (HTTPError, OSError, ValueError, AttributeError) as e:
            # http.client raises the last two if another thread closes the response.
            raise NetworkError(e, sent=True) from e

    def close(self) -> None:
        if self._pid == os.getpid():
            with contextlib.suppress(OSError, ValueError, RuntimeError):
                self._response.shutdown()
        # These arise if another thread, or the code that a signal has interrupted, is reading.
        with contextlib.suppress(AttributeError, RuntimeError):
            self._response.close()


class _Gate:
    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._pid = os.getpid()

    async def acquire(self, timeout: float) -> bool:
        with mutex:
            if self._pid != os.getpid():  # The thread that held the lock does not exist after a fork.
                self._lock, self._pid = threading.Lock(), os.getpid()
        return self._lock.acquire(timeout=max(0, timeout))

    def release(self) -> None:
        self._lock.release()


class _Flag:
    def __init__(self) -> None:
        self._event = threading.Event()

    def set(self) -> None:
        self._event.set()

    def is_set(self) -> bool:
        return self._event.is_set()

    async def wait(self, timeout: float) -> bool:
        return self._event.wait(timeout)

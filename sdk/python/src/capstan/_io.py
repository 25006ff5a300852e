"""The boundary between the client's logic and its two forms.

The logic is written once, as coroutines that wait only through an `Io`. The asyncio form awaits them. In
the blocking form, the `Io` blocks instead of suspending, so `run` completes a coroutine in a single step.
"""

import logging
import os
import random
import threading
from collections.abc import Callable, Coroutine, Mapping
from typing import Any, NamedTuple, Protocol, cast

log = logging.getLogger("capstan")

mutex = threading.RLock()
"""Guards all short updates of shared state. A fork waits for it, so the child's state is consistent."""
if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=mutex.acquire, after_in_parent=mutex.release, after_in_child=mutex.release)

_random = random.SystemRandom()


class Response(NamedTuple):
    status: int
    headers: Mapping[str, str]
    body: bytes


class NetworkError(Exception):
    """An attempt without a response. `sent` is false only if the request cannot have reached a node."""

    def __init__(self, cause: BaseException, *, sent: bool, untrusted: bool = False) -> None:
        message = str(cause) or "no response in time"
        if "badstatusline" in message.lower().replace(" ", ""):
            message = "the response is not HTTP; use the node's HTTP port, by default 7600"
        super().__init__(message)
        self.sent = sent
        self.untrusted = untrusted


class Stream(Protocol):
    """A response whose body arrives gradually."""

    status: int

    async def read(self) -> bytes:
        """Returns the next bytes, or none at the end. Raises NetworkError."""

    def close(self) -> None:
        """Closes the connection, which also ends a read in progress."""


class Gate(Protocol):
    """A lock that may be held during I/O."""

    async def acquire(self, timeout: float) -> bool: ...

    def release(self) -> None: ...


class Flag(Protocol):
    """An event that is set at most once."""

    def set(self) -> None: ...

    def is_set(self) -> bool: ...

    async def wait(self, timeout: float) -> bool:
        """Returns true as soon as the flag is set, or false after the timeout."""


class Io(Protocol):
    """HTTP without retries, redirects or proxies, and the means to wait. Times are in seconds."""

    async def send(
        self,
        url: str,
        method: str,
        target: str,
        headers: dict[str, str],
        body: bytes | None,
        connect: float,
        total: float,
    ) -> Response: ...

    async def stream(self, url: str, target: str, headers: dict[str, str], first: float, idle: float) -> Stream:
        """Sends a GET, and waits `first` for its headers, and then `idle` for each read."""

    async def sleep(self, duration: float) -> None: ...

    async def resolve(self, result: Any) -> Any:
        """Returns the result of an application's function, which in the asyncio form may be awaitable."""

    def expose(self, work: Coroutine[Any, Any, Any]) -> Any:
        """Returns what the application expects of a call: its result, or an awaitable."""

    def spawn(self, work: Callable[[], Coroutine[Any, Any, None]]) -> None: ...

    def gate(self) -> Gate: ...

    def flag(self) -> Flag: ...

    async def close(self) -> None: ...


def run[T](work: Coroutine[Any, Any, T]) -> T:
    """Completes a coroutine of the blocking form."""
    try:
        work.send(None)
    except StopIteration as done:
        return cast(T, done.value)
    work.close()
    raise RuntimeError("a blocking client cannot await; use capstan.aio.connect")


def backoff(failures: int, first: float, longest: float) -> float:
    """Returns a random pause whose range doubles with each failure."""
    return min(longest, first * 2.0 ** min(failures, 30)) * _random.uniform(0.3, 1)

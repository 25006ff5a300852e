"""The exceptions of the client."""

from collections.abc import Callable
from typing import Any


class CapstanError(Exception):
    """A failed call. `code` names the cause, such as "UNAVAILABLE"."""

    def __init__(self, code: str, message: str) -> None:
        super().__init__(code, message)
        self.code = code
        self.message = message

    def __str__(self) -> str:
        return f"{self.code}: {self.message}"


class RefusedError(CapstanError):
    """A call that had no effect, and never will. A read that fails is always refused."""


class ConditionFailedError(RefusedError):
    """A write whose condition did not hold. In a batch, `index` is the position of that write."""

    index: int | None = None


class LockLostError(CapstanError):
    """A transaction that wrote nothing, because a lock that it requires was released or taken over."""


class ValueTakenError(CapstanError):
    """A claim of a unique `value` in a `keyspace` that another `owner` has. The claim wrote nothing."""

    keyspace: str
    value: Any
    owner: Any


class CodecError(CapstanError):
    """A stored key or value that the keyspace's codec cannot decode."""


class OutcomeUnknownError(CapstanError):
    """A write that may have been applied, or may still be. Do not repeat it: call `settle`."""

    def __init__(self, code: str, message: str, resume: Callable[[float | None], Any] | None = None) -> None:
        super().__init__(code, message)
        self._resume = resume

    def settle(self, timeout: float | None = None) -> Any:
        """Resends the write under its original identity, and returns the result of the original call.

        With an asyncio client, await the result. The write is applied at most once, however often it is
        settled. Raises RefusedError or LockLostError if it was not applied, and OutcomeUnknownError if
        its outcome is still unknown after `timeout` seconds.
        """
        if self._resume is None:
            raise self
        return self._resume(timeout)

    def __reduce__(self) -> tuple[Any, ...]:
        # Another process has no connection with which to settle the write.
        return type(self), self.args

"""The watches, locks and CRDTs of a keyspace."""

from .. import _crdts, _locks, _watch
from .._io import run
from .._values import Change, Duration, Leader, Level


class Watch[K, V]:
    """An endless iterator of changes, which resumes after failures. It starts at `with`, or when first read."""

    def __init__(self, core: _watch.Watch[K, V]) -> None:
        self._core = core

    @property
    def bookmark(self) -> str | None:
        """The position for `watch(after=...)`. It precedes every change that has not been returned yet."""
        return self._core.bookmark

    def close(self) -> None:
        """Ends the iteration. Any thread may call it."""
        self._core.close()

    def __enter__(self) -> Watch[K, V]:
        run(self._core.__aenter__())
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def __iter__(self) -> Watch[K, V]:
        return self

    def __next__(self) -> Change[K, V]:
        try:
            return run(self._core.__anext__())
        except StopAsyncIteration:
            raise StopIteration from None


class Hold:
    """An acquired lock, which is renewed in the background. `with` releases it."""

    def __init__(self, core: _locks.Hold) -> None:
        self._core = core

    @property
    def token(self) -> int:
        """The fencing token, which is greater than that of every earlier holder."""
        return self._core.token

    @property
    def held(self) -> bool:
        """False once the lock is released or may be lost. Only `Transaction.require` is safe against pauses."""
        return self._core.held

    def wait_lost(self, timeout: Duration | None = None) -> bool:
        """Blocks until `held` is false, and returns true. Returns false after the timeout."""
        return run(self._core.wait_lost(timeout))

    def release(self) -> None:
        """Frees the lock, unless another holder has it. If this fails, the lock expires after its ttl."""
        run(self._core.release())

    def __enter__(self) -> Hold:
        return self

    def __exit__(self, *exception: object) -> None:
        run(self._core.__aexit__(*exception))


class Lock:
    """A lock in a STRONG keyspace without history. It is neither fair nor reentrant."""

    def __init__(self, core: _locks.Lock) -> None:
        self._core = core

    def acquire(self, timeout: Duration | None = None) -> Hold:
        """Waits for the lock. Raises RefusedError with the code LOCK_HELD after the timeout; 0 tries once."""
        return Hold(run(self._core.acquire(timeout)))


class Election[V]:
    """A lock whose holder, the leader, publishes a value."""

    def __init__(self, core: _locks.Election[V]) -> None:
        self._core = core

    def campaign(self, value: V, timeout: Duration | None = None) -> Hold:
        """Waits to become the leader, like `Lock.acquire`."""
        return Hold(run(self._core.campaign(value, timeout)))

    def leader(self) -> Leader[V] | None:
        """Returns the leader's value and token, or None if there is no leader."""
        return run(self._core.leader())


class Counter:
    """A counter whose concurrent additions all count."""

    def __init__(self, core: _crdts.Counter) -> None:
        self._core = core

    def get(self, *, level: Level | None = None) -> int:
        return run(self._core.get(level=level))

    def add(self, by: int = 1, *, idempotency_key: str | None = None) -> None:
        """Adds to the counter. It can be retried and settled only with a key, which is stored permanently."""
        run(self._core.add(by, idempotency_key=idempotency_key))

    def reset(self) -> None:
        """Removes the additions so far. An unknown outcome cannot be settled."""
        run(self._core.reset())


class Set[V]:
    """A set in which an addition wins over a concurrent removal. Elements are equal if their bytes are."""

    def __init__(self, core: _crdts.Set[V]) -> None:
        self._core = core

    def add(self, element: V) -> None:
        run(self._core.add(element))

    def remove(self, element: V) -> None:
        run(self._core.remove(element))

    def contains(self, element: V, *, level: Level | None = None) -> bool:
        return run(self._core.contains(element, level=level))

    def elements(self, *, level: Level | None = None) -> list[V]:
        return run(self._core.elements(level=level))


class Map[V]:
    """A map whose fields merge independently. Of concurrent puts of one field, the latest wins."""

    def __init__(self, core: _crdts.Map[V]) -> None:
        self._core = core

    def put(self, field: str, value: V, *, ttl: Duration | None = None) -> None:
        run(self._core.put(field, value, ttl=ttl))

    def remove(self, field: str) -> None:
        run(self._core.remove(field))

    def get(self, field: str, *, level: Level | None = None) -> V | None:
        return run(self._core.get(field, level=level))

    def fields(self, *, level: Level | None = None) -> dict[str, V]:
        return run(self._core.fields(level=level))

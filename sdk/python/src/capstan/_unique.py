"""Unique values, each kept by a claim row: its key is the value, and its value is the owner."""

from collections.abc import Coroutine
from typing import Any

from ._codecs import BYTES, Format
from ._errors import ValueTakenError

# These modules import this one.
lazy from ._keyspace import View
lazy from ._transaction import Transaction


class Unique[K, V]:
    """The asyncio form of `capstan.Unique`, which documents the methods."""

    def __init__(self, claims: View[K, V]) -> None:
        self._claims = claims
        # Owners are compared by their encodings, as in the other clients.
        self._raw = claims._with_format(Format(claims._format.keys, BYTES))

    def claim(self, tx: Transaction, value: K, owner: V) -> Coroutine[Any, Any, None]:
        return _awaited_in(tx, self._move(tx, value, value, owner))

    def move(self, tx: Transaction, old: K, new: K, owner: V) -> Coroutine[Any, Any, None]:
        return _awaited_in(tx, self._move(tx, old, new, owner))

    def release(self, tx: Transaction, value: K, owner: V) -> Coroutine[Any, Any, bool]:
        return _awaited_in(tx, self._release(tx, value, owner))

    async def _move(self, tx: Transaction, old: K, new: K, owner: V) -> None:
        form = self._claims._format
        encoded, (of_old, of_new) = await self._owners(tx, owner, [old, new])
        if of_new is not None and of_new != encoded:
            taken = ValueTakenError("VALUE_TAKEN", f"the value {new!r:.200} is taken in '{self._claims.name}'")
            taken.keyspace, taken.value, taken.owner = self._claims.name, new, form.value(form.keys.encode(new), of_new)
            raise taken
        if of_old == encoded and form.keys.encode(old) != form.keys.encode(new):
            tx.delete(self._raw, old)
        # Writing the owner's own row again removes the TTL of a reservation.
        tx.put(self._raw, new, encoded)

    async def _release(self, tx: Transaction, value: K, owner: V) -> bool:
        encoded, (current,) = await self._owners(tx, owner, [value])
        if current == encoded:
            tx.delete(self._raw, value)
        return current == encoded

    async def _owners(self, tx: Transaction, owner: V, values: list[K]) -> tuple[bytes, list[bytes | None]]:
        """Returns the caller's encoding, and those of the current owners of the values."""
        with tx._call(self._claims):
            encoded = self._claims._format.values.encode(owner)
        await tx.get_many(self._raw, values)
        # Other tasks of the body may have claimed a value meanwhile. This read sees that, and does not suspend.
        return encoded, await tx.get_many(self._raw, values)


def _awaited_in[T](tx: Transaction, work: Coroutine[Any, Any, T]) -> Coroutine[Any, Any, T]:
    """Prevents the commit until the work has ended. A forgotten await would otherwise omit the claim."""
    attempt = getattr(tx, "_attempt", None)
    if attempt is None:
        work.close()
        raise TypeError(f"the first argument must be the transaction of a body, not {type(tx).__name__}")
    attempt.unfinished += 1

    async def finish() -> T:
        try:
            return await work
        finally:
            attempt.unfinished -= 1

    return finish()

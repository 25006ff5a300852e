"""Unique values."""

from .. import _transaction, _unique
from .._io import run

# The client imports this module.
lazy from .client import Transaction


class Unique[K, V]:
    """Values of type K that each have at most one owner of type V, such as e-mail addresses and user IDs.

    Each value is the key of a claim row, which the caller's transaction writes. The Java and TypeScript
    clients use the same rows. To find an owner, get that row.
    """

    def __init__(self, core: _unique.Unique[K, V]) -> None:
        self._core = core

    def claim(self, tx: Transaction, value: K, owner: V) -> None:
        """Gives a value to the owner at the commit, or raises ValueTakenError if it has another owner."""
        run(self._core.claim(_core_of(tx), value, owner))

    def move(self, tx: Transaction, old: K, new: K, owner: V) -> None:
        """Claims `new`, and then releases `old` unless they are the same."""
        run(self._core.move(_core_of(tx), old, new, owner))

    def release(self, tx: Transaction, value: K, owner: V) -> bool:
        """Frees a value at the commit. Returns false, and writes nothing, if the owner does not have it."""
        return run(self._core.release(_core_of(tx), value, owner))


def _core_of(tx: Transaction) -> _transaction.Transaction:
    if not isinstance(tx, _transaction.Buffering):
        raise TypeError(f"the first argument must be the transaction of a body, not {type(tx).__name__}")
    return tx._core

"""The state that all sessions of a client share."""

import json
from time import monotonic
from typing import NamedTuple
from urllib.parse import quote
from weakref import WeakValueDictionary

from ._errors import RefusedError
from ._io import Gate, Response, mutex
from ._nodes import Failure, Nodes, Request
from ._values import Json


class Description(NamedTuple):
    """The properties of one incarnation of a keyspace. Nodes name none until an upgrade from release 4."""

    incarnation: str | None
    strong: bool
    history: bool
    siblings: bool


def path_of(keyspace: str) -> str:
    if not isinstance(keyspace, str) or not keyspace.strip("."):
        raise ValueError(f"{keyspace!r} is not the name of a keyspace")
    return "/v1/keyspaces/" + quote(keyspace, safe="")


async def enter(gate: Gate, deadline: float) -> None:
    if not await gate.acquire(deadline - monotonic()):
        raise RefusedError("UNAVAILABLE", "the timeout passed while the call waited for another; try again")


class Cluster:
    """The nodes, and the cached descriptions of keyspaces. Thread-safe."""

    def __init__(self, nodes: Nodes, timeout: float) -> None:
        self.nodes = nodes
        self.io = nodes.io
        self.timeout = timeout
        self.known: dict[str, Description] = {}
        self.merges_tokens = False
        self._describing = self.io.gate()
        self._row_gates: WeakValueDictionary[tuple[str, bytes], Gate] = WeakValueDictionary()

    def row_gate(self, keyspace: str, key: bytes) -> Gate:
        with mutex:
            return self._row_gates.setdefault((keyspace, key), self.io.gate())

    async def describe(self, name: str, deadline: float) -> Description:
        """Returns the cached description, or fetches it once for all concurrent callers."""
        if known := self.known.get(name):
            return known
        await enter(self._describing, deadline)
        try:
            if known := self.known.get(name):
                return known
            outcome = await self.nodes.exchange(Request("GET", path_of(name), self.nodes.headers), deadline)
            if isinstance(outcome, Failure):
                raise outcome.error()
            return self.learn(name, outcome)
        finally:
            self._describing.release()

    def learn(self, name: str, response: Response) -> Description:
        try:
            options: Json = json.loads(response.body)
            incarnation = response.headers.get("Capstan-Incarnation")
            found = Description(incarnation, options["mode"] == "strong", options["history"], options["siblings"])
        except ValueError, LookupError, TypeError:
            raise RefusedError("UNAVAILABLE", "the server is not a Capstan node; check the URLs") from None
        if incarnation is not None and not self.merges_tokens:
            self.note_upgrade()
        self.known[name] = found
        return found

    def note_upgrade(self) -> None:
        self.merges_tokens = True
        self.known.clear()

    async def describe_transactional(self, name: str, deadline: float) -> Description:
        if (known := self.known.get(name)) and not known.strong:
            self.known.pop(name, None)  # The keyspace may have been converted.
        description = await self.describe(name, deadline)
        if not description.strong or description.history:
            self.known.pop(name, None)
            raise RefusedError(
                "OPERATION_UNSUPPORTED",
                f"transactions and locks need a STRONG keyspace without history, which '{name}' is not",
            )
        return description

    async def was_replaced(self, name: str, description: Description, deadline: float) -> bool:
        self.known.pop(name, None)
        try:
            return (await self.describe(name, deadline)).incarnation != description.incarnation
        except RefusedError as e:
            if e.code != "KEYSPACE_UNKNOWN":
                raise
            return True

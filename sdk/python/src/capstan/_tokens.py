"""The record of what a session has seen.

Tokens are opaque, and only a node can merge them. Concurrent calls each return one, so a session holds
several. A token is dropped only when a response that covers it has arrived.

With n calls in flight the session holds about n tokens, and sending all of them with every call would
cost the node n merges per call. Two rules avoid that:

- A call whose result does not depend on the session takes along only tokens that no other call carries.
- Calls that do depend on it share one merge request when they would have to send many.
"""

import json
import re
from collections.abc import Iterable

from ._cluster import Cluster, enter
from ._errors import RefusedError
from ._io import mutex
from ._nodes import Failure, Request

_HEADER_BYTES_MAX = 12 << 10
_MERGE_BYTES_MAX = 250 << 10
_SENT_MAX = 8
_DOUBT_BUCKETS = 4096


class _Token:
    __slots__ = ("covered_by", "text")

    def __init__(self, text: str) -> None:
        self.text = text
        self.covered_by: _Token | None = None

    def latest(self) -> _Token:
        token = self
        while token.covered_by is not None:
            token = token.covered_by
        return token


def _fitting(texts: Iterable[str], limit: int = _HEADER_BYTES_MAX) -> list[str]:
    """Returns as many of the first tokens as fit into `limit` bytes."""
    taken: list[str] = []
    size = 0
    for text in texts:
        size += len(text) + 1
        if taken and size > limit:
            break
        taken.append(text)
    return taken


class Tokens:
    """The tokens of one session, and the rows of its transactions of unknown outcome. Thread-safe."""

    def __init__(self, cluster: Cluster, text: str | None = None, *, is_default: bool = False) -> None:
        self._cluster = cluster
        self.is_default = is_default
        self._held: dict[str, _Token] = {}
        self._idle: dict[str, None] = {}
        self._doubts: dict[tuple[str, int], int] = {}
        self._merging = cluster.io.gate()
        self.turn = cluster.io.gate()
        """Held during each call while the nodes cannot merge tokens."""
        if text:
            if len(text) > _HEADER_BYTES_MAX or not re.fullmatch(r"[A-Za-z0-9_-]+={0,2}", text):
                raise RefusedError("TOKEN_MALFORMED", "the text is not a session; start a new one")
            self.replace([], text)

    def claim(self) -> list[str]:
        """Returns tokens that no other call carries. The caller must `replace` or `unclaim` them."""
        with mutex:
            taken = _fitting(self._idle)
            for text in taken:
                del self._idle[text]
            return taken

    def unclaim(self, texts: list[str]) -> None:
        with mutex:
            self._idle.update((text, None) for text in texts if text in self._held)

    def replace(self, sent: list[str], received: str) -> None:
        with mutex:
            held = self._held
            token = held.get(received)
            if token is None:
                if received in sent and not any(text in held for text in sent):
                    return  # The call saw nothing new, and later tokens cover all that it sent.
                token = held[received] = _Token(received)
            self._idle[received] = None
            for text in sent:
                if text != received and text in held:
                    self._idle.pop(text, None)
                    held.pop(text).covered_by = token

    async def covering(self, deadline: float, at_most: int = _SENT_MAX) -> list[str]:
        """Returns tokens that fit into one request, and cover every call that has ended so far."""
        with mutex:
            if len(self._held) <= 1:
                return list(self._held)
            needed = list(self._held.values())
        if texts := self._reduced(needed, at_most):
            return texts
        await enter(self._merging, deadline)
        try:
            while not (texts := self._reduced(needed, at_most)):
                with mutex:
                    batch = _fitting(self._held, _MERGE_BYTES_MAX)
                self.replace(batch, await self._merge(batch, "", deadline))
            return texts
        finally:
            self._merging.release()

    def _reduced(self, needed: list[_Token], at_most: int) -> list[str] | None:
        texts = {token.latest().text for token in needed}
        return list(texts) if len(texts) <= at_most and len(_fitting(texts)) == len(texts) else None

    async def _merge(self, texts: list[str], query: str, deadline: float) -> str:
        nodes = self._cluster.nodes
        request = Request("POST", "/v1/session" + query, nodes.headers, ",".join(texts).encode())
        outcome = await nodes.exchange(request, deadline)
        if isinstance(outcome, Failure):
            if outcome.code == "PATH_UNKNOWN":
                raise RefusedError("VERSION_UNSUPPORTED", "this session cannot be exported by nodes of release 4")
            raise outcome.error()
        return str(json.loads(outcome.body)["token"])

    async def export(self, max_length: int | None, deadline: float) -> str:
        """Returns one token. A shortened or doubting token is stricter, so the session does not keep it."""
        texts = await self.covering(deadline, at_most=1)
        options = ["in_doubt=true"] if self._doubts else []
        if max_length is not None and (options or not texts or len(texts[0]) > max_length):
            options.append(f"max_length={max_length}")
        if texts and not options:
            return texts[0]
        try:
            return await self._merge(texts, "?" + "&".join(options) if options else "", deadline)
        except RefusedError as e:
            if e.code == "VERSION_UNSUPPORTED" and not texts and not self._doubts:
                return ""
            raise

    def count_doubt(self, rows: Iterable[tuple[str, bytes]], change: int) -> None:
        """Adds or removes a transaction's rows. Hash buckets bound the memory if none is ever settled."""
        with mutex:
            for keyspace, key in rows:
                for bucket in ((keyspace, hash(key) % _DOUBT_BUCKETS), (keyspace, -1)):
                    self._doubts[bucket] = self._doubts.get(bucket, 0) + change
                    if not self._doubts[bucket]:
                        del self._doubts[bucket]

    def in_doubt(self, keyspace: str, keys: Iterable[bytes] | None) -> bool:
        """Returns true if only a STRONG read of the keys, or of any range, sees all or none of a transaction."""
        if (keyspace, -1) not in self._doubts:
            return False
        return keys is None or any((keyspace, hash(key) % _DOUBT_BUCKETS) in self._doubts for key in keys)

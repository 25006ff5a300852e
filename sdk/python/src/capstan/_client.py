"""Clients and sessions."""

import ssl
from collections.abc import Awaitable, Callable, Sequence
from time import monotonic
from typing import Any, Literal, overload

from ._call import Scope
from ._cluster import Cluster, path_of
from ._codecs import TEXT, Codec, Format
from ._consumer import Consumer
from ._ensure import Ensure, Indexes
from ._io import Io
from ._keyspace import Keyspace, View, check_owner
from ._nodes import Nodes
from ._tokens import Tokens
from ._transaction import Transaction, transact
from ._values import Duration, Start, int64, millis, seconds


class Session:
    """The asyncio form of `capstan.Session`, which documents the methods."""

    def __init__(self, cluster: Cluster, tokens: Tokens) -> None:
        self._cluster = cluster
        self._tokens = tokens

    @overload
    def keyspace(self, name: str) -> Keyspace[str, str]: ...
    @overload
    def keyspace[V](self, name: str, *, codec: Codec[V]) -> Keyspace[str, V]: ...
    @overload
    def keyspace[K](self, name: str, *, key_codec: Codec[K]) -> Keyspace[K, str]: ...
    @overload
    def keyspace[K, V](self, name: str, *, codec: Codec[V], key_codec: Codec[K]) -> Keyspace[K, V]: ...
    def keyspace(self, name: str, *, codec: Codec[Any] = TEXT, key_codec: Codec[Any] = TEXT) -> Keyspace[Any, Any]:
        return Keyspace(self._scope(name), Format(key_codec, codec))

    def _scope(self, name: str) -> Scope:
        return Scope(self._cluster, self._tokens, name, path_of(name), self._cluster.timeout)

    def session(self, text: str | None = None) -> Session:
        return Session(self._cluster, Tokens(self._cluster, text))

    async def text(self, max_length: int | None = None) -> str:
        if max_length is not None and int64("max_length", max_length) < 100:
            raise ValueError(f"max_length must be at least 100, not {max_length}")
        return await self._tokens.export(max_length, monotonic() + self._cluster.timeout)

    @overload
    async def transact[T](
        self, body: Callable[[Transaction], Awaitable[T]], *, timeout: Duration | None = None
    ) -> T: ...
    @overload
    async def transact[T](self, body: Callable[[Transaction], T], *, timeout: Duration | None = None) -> T: ...
    async def transact(self, body: Callable[[Transaction], Any], *, timeout: Duration | None = None) -> Any:
        cluster = self._cluster
        limit = cluster.timeout if timeout is None else seconds("timeout", timeout)
        return await transact(cluster, self._tokens, lambda tx: cluster.io.resolve(body(tx)), limit)

    def consumer[K, V](
        self,
        name: str,
        keyspace: View[K, V],
        *,
        prefix: K | None = None,
        start: Start = "now",
        stored_in: str | None = None,
        instance_timeout: Duration = 10,
        previous: bool = False,
    ) -> Consumer[K, V]:
        check_owner(keyspace, self._cluster, self._tokens)
        scope = Scope(self._cluster, self._tokens, keyspace.name, keyspace._scope.path, keyspace._scope.timeout)
        return Consumer(scope, keyspace._format, name, prefix, start, stored_in, instance_timeout, previous)

    async def ensure(
        self,
        name: str,
        *,
        mode: Literal["strong", "eventual"] = "strong",
        feed: Duration | None = None,
        indexes: Indexes | None = None,
        timeout: Duration | None = None,
        **options: str | int | bool,
    ) -> bool:
        if feed is not None:
            options["feed_millis"] = millis("feed", feed)
        limit = self._cluster.timeout if timeout is None else seconds("timeout", timeout)
        return await Ensure(self._scope(name), {"mode": mode, **options}, indexes).run(limit)


class Client(Session):
    """The asyncio form of `capstan.Client`. It belongs to the event loop that first uses it."""

    async def close(self) -> None:
        self._cluster.nodes.closed = True
        await self._cluster.io.close()

    async def __aenter__(self) -> Client:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.close()


def new_client(
    new_io: Callable[[ssl.SSLContext | None], Io],
    urls: str | Sequence[str],
    timeout: Duration,
    token: str | None,
    region: str | None,
    tls: ssl.SSLContext | None,
) -> Client:
    if tls is not None and not isinstance(tls, ssl.SSLContext):
        raise TypeError("tls must be an SSLContext, such as ssl.create_default_context(cafile='ca.crt')")
    nodes = Nodes(new_io(tls), urls, token, region)
    if tls is not None and not all(url.startswith("https:") for url in nodes.urls):
        raise ValueError("with tls, every URL must start with https://")
    cluster = Cluster(nodes, seconds("timeout", timeout))
    return Client(cluster, Tokens(cluster, is_default=True))

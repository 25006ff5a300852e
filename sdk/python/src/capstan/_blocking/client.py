"""Clients, sessions, transactions and consumers."""

import ssl
from collections.abc import Callable, Iterable, Sequence
from typing import Any, Literal, overload

from .. import _client, _consumer, _transaction
from .._codecs import TEXT, Codec
from .._ensure import Indexes
from .._io import run
from .._keyspace import View
from .._urllib3 import BlockingIo
from .._values import Change, Duration, Row, Start
from .handles import Hold
from .keyspace import Keyspace


def connect(
    urls: str | Sequence[str],
    *,
    timeout: Duration = 5.0,
    token: str | None = None,
    region: str | None = None,
    tls: ssl.SSLContext | None = None,
) -> Client:
    """Returns a client for the nodes' HTTP API. It sends nothing until the first call.

    Args:
        urls: Nodes or load balancers, as a list or separated by commas. The client stays with the first
            that works.
        timeout: The seconds that a call may take, including its retries.
        token: A token from `kv user token`.
        region: The region in which this application runs.
        tls: The trusted certificate authorities, and any client certificate.
    """
    return Client(_client.new_client(BlockingIo, urls, timeout, token, region, tls))


class Transaction(_transaction.Buffering):
    """One attempt of a transaction. Reads are repeatable, and see the attempt's own writes."""

    def __init__(self, core: _transaction.Transaction) -> None:
        super().__init__(core._attempt)
        self._core = core

    def get[K, V](self, keyspace: View[K, V], key: K) -> V | None:
        """Returns a row's value, or None if there is no row."""
        return run(self._core.get(keyspace, key))

    def get_many[K, V](self, keyspace: View[K, V], keys: Iterable[K]) -> list[V | None]:
        """Returns values in the order of the keys, with one request."""
        return run(self._core.get_many(keyspace, keys))

    def scan[K, V](
        self,
        keyspace: View[K, V],
        *,
        prefix: K | None = None,
        start: K | None = None,
        end: K | None = None,
        limit: int | None = None,
        reverse: bool = False,
    ) -> list[Row[K, V]]:
        """Returns the rows of a range. The transaction conflicts if another one changes the part scanned."""
        return run(self._core.scan(keyspace, prefix=prefix, start=start, end=end, limit=limit, reverse=reverse))

    def require(self, hold: Hold) -> None:
        """Makes the transaction raise LockLostError if the lock has been released or taken over."""
        self._require(hold._core if isinstance(hold, Hold) else hold)


class Consumer[K, V]:
    """A named reader of a change feed, whose bookmark the cluster stores. Instances divide the keys.

    If the handler raises, the exception is logged, and the same change is tried again with backoff.
    """

    def __init__(self, core: _consumer.Consumer[K, V]) -> None:
        self._core = core

    def transact(self, handler: Callable[[Transaction, Change[K, V]], object]) -> None:
        """Handles changes until `stop`. The handler's writes commit with the bookmark, so exactly once."""
        run(self._core.transact(lambda tx, change: handler(Transaction(tx), change)))

    def listen(self, handler: Callable[[Change[K, V]], object]) -> None:
        """Handles each change at least once, until `stop`."""
        run(self._core.listen(handler))

    def stop(self) -> None:
        """Makes `transact` or `listen` return after the current batch. A handler or any thread may call it."""
        self._core.stop()


class Session:
    """A series of calls whose reads at level "session" see all that it has written or read. Thread-safe."""

    def __init__(self, core: _client.Session) -> None:
        self._core = core

    @overload
    def keyspace(self, name: str) -> Keyspace[str, str]: ...
    @overload
    def keyspace[V](self, name: str, *, codec: Codec[V]) -> Keyspace[str, V]: ...
    @overload
    def keyspace[K](self, name: str, *, key_codec: Codec[K]) -> Keyspace[K, str]: ...
    @overload
    def keyspace[K, V](self, name: str, *, codec: Codec[V], key_codec: Codec[K]) -> Keyspace[K, V]: ...
    def keyspace(self, name: str, *, codec: Codec[Any] = TEXT, key_codec: Codec[Any] = TEXT) -> Keyspace[Any, Any]:
        """Returns a keyspace whose calls belong to this session. Sends nothing."""
        return Keyspace(self._core.keyspace(name, codec=codec, key_codec=key_codec))

    def session(self, text: str | None = None) -> Session:
        """Returns a new session, or continues one from its `text`, which any client may have exported."""
        return Session(self._core.session(text))

    def text(self, max_length: int | None = None) -> str:
        """Returns the session as URL-safe text, which may need a request.

        A text that is shortened to `max_length` keeps the guarantees, but makes some reads more expensive.
        """
        return run(self._core.text(max_length))

    def transact[T](self, body: Callable[[Transaction], T], *, timeout: Duration | None = None) -> T:
        """Runs a serializable transaction, and returns the result of its body.

        After a conflict the body runs again, so it should have no other effects. If the body raises,
        nothing is written, and the exception propagates. The timeout includes all attempts.
        """
        return run(self._core.transact(lambda tx: body(Transaction(tx)), timeout=timeout))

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
        """Returns an instance of a named consumer. `start` applies only if the name is new.

        With previous=True, changes have `previous`; the keyspace needs `feed_previous`.
        """
        return Consumer(
            self._core.consumer(
                name,
                keyspace,
                prefix=prefix,
                start=start,
                stored_in=stored_in,
                instance_timeout=instance_timeout,
                previous=previous,
            )
        )

    def ensure(
        self,
        name: str,
        *,
        mode: Literal["strong", "eventual"] = "strong",
        feed: Duration | None = None,
        indexes: Indexes | None = None,
        timeout: Duration | None = None,
        **options: str | int | bool,
    ) -> bool:
        """Creates a keyspace unless it exists, and returns true if the keyspace is new.

        `feed` is how long to keep a change feed. Other options have their JSON names, such as
        `hash_tags=True`. Raises RefusedError with the code KEYSPACE_EXISTS if the existing options differ.
        An existing keyspace's feed is turned on or extended, but never shortened.
        With `any_layout=True`, the mode, hash tags, registers and pin may differ, as after `kv keyspace convert`.

        `indexes` maps names to JSON pointers, such as `{"by-status": ["/status", "/created"]}`. Missing indexes
        are created, and none is dropped. One with other fields raises RefusedError with the code INDEX_EXISTS.
        The call waits for builds until its timeout, and then logs a warning and returns. It also warns of an index
        whose fields no row has. Creating an index does not affect the result.

        Only a change needs the admin role. After a failure, some changes may have been made; call it again.
        """
        return run(self._core.ensure(name, mode=mode, feed=feed, indexes=indexes, timeout=timeout, **options))


class Client(Session):
    """The connections to a cluster, and a default session. Share one among threads; it survives a fork."""

    _core: _client.Client

    def close(self) -> None:
        """Closes the connections. Locks that are still held expire after their ttl."""
        run(self._core.close())

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

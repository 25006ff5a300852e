"""The tests' cluster, and a client of either form behind one blocking interface."""

import asyncio
import inspect
import os
import random
import socket
import subprocess
import threading
import uuid
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest
from proxy import Proxy

import capstan

REPOSITORY = Path(__file__).resolve().parents[3]
TIMEOUT = 60


def free_base_port():
    """Returns a port, below the ephemeral ones, from which a node's three ports are free."""
    while True:
        base = random.SystemRandom().randrange(20000, 32000)
        try:
            with ExitStack() as sockets:
                for offset in (0, 100, 200):
                    sockets.enter_context(socket.socket()).bind(("127.0.0.1", base + offset))
            return base
        except OSError:
            continue


class Node:
    def __init__(self, directory):
        self.directory = directory
        self.port = free_base_port() + 200
        self.url = f"http://127.0.0.1:{self.port}"

    def kv(self, *arguments):
        inherited = {
            name: value for name, value in os.environ.items() if not name.startswith("KV_") or name == "KV_NO_BUILD"
        }
        command = [os.environ.get("KV", REPOSITORY / "kv"), *arguments]
        done = subprocess.run(
            command, env={**inherited, "KV_HOME": str(self.directory)}, capture_output=True, text=True
        )
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout


@contextmanager
def running(directory, *options):
    node = Node(directory)
    try:
        node.kv("up", "--nodes=1", f"--base-port={node.port - 200}", "--heap=384m", "--timeout=5m", *options)
        yield node
    finally:
        node.kv("down")


@pytest.fixture(scope="session")
def node(tmp_path_factory):
    with running(tmp_path_factory.mktemp("cluster"), "--strong-shards=4") as node:
        yield node


@pytest.fixture(autouse=True)
def patient_attempts(monkeypatch):
    """Keeps a slow machine from causing retries that a test does not expect."""
    monkeypatch.setattr("capstan._nodes._ATTEMPT_SECONDS_MAX", TIMEOUT)


class Awaited:
    """An object of the asyncio form whose calls block, so that one test covers both forms."""

    def __init__(self, target, loop):
        self._target, self._loop = target, loop

    def __getattr__(self, name):
        member = getattr(self._target, name)
        return (lambda *args, **options: self.call(member, *args, **options)) if callable(member) else member

    def call(self, function, *args, **options):
        async def call():
            result = function(*map(self._argument, args), **options)
            if inspect.isasyncgen(result):
                return [each async for each in result]
            return await result if inspect.isawaitable(result) else result

        try:
            return self._wrap(asyncio.run_coroutine_threadsafe(call(), self._loop).result())
        except capstan.OutcomeUnknownError as e:
            settle = e.settle
            if inspect.ismethod(settle):
                e.settle = lambda timeout=None: self.call(settle, timeout)
            raise

    def _wrap(self, result):
        return Awaited(result, self._loop) if type(result).__name__ in capstan.aio.__all__ else result

    def _argument(self, argument):
        if inspect.isfunction(argument):
            return lambda *args: asyncio.to_thread(argument, *map(self._wrap, args))
        return argument._target if isinstance(argument, Awaited) else argument

    def __enter__(self):
        return self.call(self._target.__aenter__)

    def __exit__(self, *exception):
        self.call(self._target.__aexit__, *exception)

    def __iter__(self):
        return self if hasattr(self._target, "__anext__") else iter(self.call(self._target.__aiter__))

    def __next__(self):
        try:
            return self.call(self._target.__anext__)
        except StopAsyncIteration:
            raise StopIteration from None


@pytest.fixture(scope="session")
def loop():
    loop = asyncio.new_event_loop()
    thread = threading.Thread(target=loop.run_forever, daemon=True)
    thread.start()
    yield loop
    loop.call_soon_threadsafe(loop.stop)
    thread.join()
    loop.close()


@pytest.fixture(params=["blocking", "asyncio"])
def connect(request, loop):
    def connect(urls, timeout=TIMEOUT, **options):
        if request.param == "blocking":
            return clients.enter_context(capstan.connect(urls, timeout=timeout, **options))
        return clients.enter_context(Awaited(capstan.aio.connect(urls, timeout=timeout, **options), loop))

    with ExitStack() as clients:
        yield connect


@pytest.fixture
def db(connect, node):
    return connect(node.url)


@pytest.fixture
def name(node):
    """The name of a new STRONG keyspace with a change feed."""
    name = "t" + uuid.uuid4().hex
    with capstan.connect(node.url, timeout=TIMEOUT) as db:
        db.ensure(name, feed=3600)
    return name


@pytest.fixture
def ks(db, name):
    return db.keyspace(name, codec=capstan.JSON)


@pytest.fixture
def proxy(node):
    with Proxy(node.port) as proxy:
        yield proxy


@contextmanager
def refused(code):
    with pytest.raises(capstan.RefusedError) as raised:
        yield raised
    assert raised.value.code == code, raised.value

"""The Python half of deploy/bench/clients. Usage: bench.py CAPSTAN_URL ETCD_PORT ROUNDS SECONDS"""

import asyncio
import itertools
import sys
import time
from collections.abc import Awaitable, Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from statistics import median

import aetcd
import aiohttp
import urllib3

import capstan
import capstan.aio

URL, ETCD_PORT = sys.argv[1], int(sys.argv[2])
ROUNDS, SECONDS = int(sys.argv[3]), float(sys.argv[4])
PATH = "/v1/keyspaces/strong/keys/"
IN_FLIGHT = 64
KEYS = 1000
VALUE = "v" * 100
BYTES = VALUE.encode()


class Interval:
    """The keys of one measurement. Every key is used at least once."""

    def __init__(self) -> None:
        self.start = time.monotonic()
        self.count = itertools.count()

    def __iter__(self) -> Iterator[str]:
        while (n := next(self.count)) < KEYS or time.monotonic() < self.start + SECONDS:
            yield f"k{n % KEYS}"

    def rate(self) -> float:
        return (next(self.count) - IN_FLIGHT) / (time.monotonic() - self.start)


async def with_tasks(call: Callable[[str], Awaitable[object]]) -> float:
    interval = Interval()

    async def caller() -> None:
        for key in interval:
            await call(key)

    await asyncio.gather(*(caller() for _ in range(IN_FLIGHT)))
    return interval.rate()


async def with_threads(call: Callable[[str], object]) -> float:
    interval = Interval()

    def caller(_: int) -> None:
        for key in interval:
            call(key)

    with ThreadPoolExecutor(IN_FLIGHT) as threads:
        list(threads.map(caller, range(IN_FLIGHT)))
    return interval.rate()


async def compare(label: str, cases: Sequence[Callable[[], Awaitable[float]]]) -> None:
    """Prints a row for the library, bare requests and, if there is a third case, etcd."""
    rates: list[list[float]] = [[] for _ in cases]
    for turn in range(ROUNDS + 1):
        for index in sorted(range(len(cases)), reverse=turn % 2 == 1):
            rate = await cases[index]()
            if turn > 0:  # The first round warms up.
                rates[index].append(rate)
    ratio = median(ours / bare for ours, bare in zip(rates[0], rates[1], strict=True))
    library, bare, *etcd = (f"{median(values):.0f}" for values in rates)
    print(f"| {label} | {library} | {bare} | {ratio:.2f} | {''.join(etcd)} |", flush=True)


def check(value: object) -> None:
    if value not in (VALUE, BYTES):
        raise RuntimeError(f"a get returned {value!r}")


async def measure_asyncio() -> None:
    async with (
        capstan.aio.connect([URL]) as db,
        aiohttp.ClientSession(URL, raise_for_status=True) as http,
        aetcd.Client("127.0.0.1", ETCD_PORT) as etcd,
    ):
        rows = db.keyspace("strong")

        async def bare_put(key: str) -> None:
            async with http.put(PATH + key, data=BYTES) as response:
                await response.read()

        async def get(key: str) -> None:
            check(await rows.get(key, level="strong"))

        async def bare_get(key: str) -> None:
            async with http.get(f"{PATH}{key}?level=strong") as response:
                check(await response.read())

        async def etcd_get(key: str) -> None:
            check((await etcd.get(key.encode())).value)

        await compare(
            "Python, asyncio | put",
            [
                partial(with_tasks, lambda key: rows.put(key, VALUE)),
                partial(with_tasks, bare_put),
                partial(with_tasks, lambda key: etcd.put(key.encode(), BYTES)),
            ],
        )
        gets = [partial(with_tasks, call) for call in (get, bare_get, etcd_get)]
        await compare("Python, asyncio | get", gets)


async def measure_threads() -> None:
    with capstan.connect([URL]) as db, urllib3.PoolManager(maxsize=IN_FLIGHT) as pools:
        rows = db.keyspace("strong")
        http = pools.connection_from_url(URL)

        def bare(method: str, path: str, body: bytes | None = None) -> bytes:
            response = http.urlopen(method, PATH + path, body=body, retries=False)
            if response.status != 200:
                raise RuntimeError(response.data)
            return response.data

        await compare(
            "Python, threads | put",
            [
                partial(with_threads, lambda key: rows.put(key, VALUE)),
                partial(with_threads, lambda key: bare("PUT", key, BYTES)),
            ],
        )
        await compare(
            "Python, threads | get",
            [
                partial(with_threads, lambda key: check(rows.get(key, level="strong"))),
                partial(with_threads, lambda key: check(bare("GET", f"{key}?level=strong"))),
            ],
        )


asyncio.run(measure_asyncio())
asyncio.run(measure_threads())

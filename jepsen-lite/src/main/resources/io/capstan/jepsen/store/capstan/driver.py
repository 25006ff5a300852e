"""Runs the clients of a jepsen-lite lane on the Python library. See Driver.java for the protocol.

The argument is "blocking" or "asyncio". Each op is a method, whose parameters are the other fields.
"""

import asyncio
import json
import logging
import sys
import threading
import traceback
from concurrent.futures import ThreadPoolExecutor
from itertools import groupby
from typing import Any

import capstan
import capstan.aio

KEYSPACE = "strong"
Rows = list[list[str]]
output = threading.Lock()


class OverdrawnError(Exception):
    """Aborts a transfer that its account cannot cover."""


class Blocking:
    """One client of the blocking form."""

    def open(self, nodes: list[str], timeout_ms: int) -> None:
        self.timeout = timeout_ms / 1000
        self.db = capstan.connect(nodes, timeout=self.timeout)
        self.rows = self.db.keyspace(KEYSPACE)
        self.session = self.db.session()

    def close(self) -> None:
        self.db.close()

    def read(self, key: str) -> str | None:
        return self.rows.get(key, level="strong")

    read_guarded = read

    def increment(self, key: str, by: int) -> int:
        return self.rows.increment(key, by)

    def transfer(self, rows: Rows, amount: int, opening: int) -> None:
        def body(tx: capstan.Transaction) -> None:
            for (name, key), change in zip(rows, (-amount, amount), strict=True):
                keyspace = self.db.keyspace(name)
                tx.put(keyspace, key, changed(tx.get(keyspace, key), change, opening))

        self.db.transact(body)

    def read_accounts(self, rows: Rows, opening: int) -> list[int]:
        def body(tx: capstan.Transaction) -> list[int]:
            parts = [tx.get_many(self.db.keyspace(name), keys) for name, keys in grouped(rows)]
            return [balance(row, opening) for part in parts for row in part]

        return self.db.transact(body)

    def write_each(self, rows: Rows, value: str) -> None:
        session = self.session = self.db.session()
        with ThreadPoolExecutor(len(rows)) as pool:
            puts = [pool.submit(session.keyspace(name).put, key, value) for name, key in rows]
        for put in puts:
            try:
                put.result()
            except capstan.OutcomeUnknownError as unknown:
                unknown.settle(self.timeout)

    def read_session(self, key: str) -> str | None:
        return self.session.keyspace(KEYSPACE).get(key, level="session")

    def read_resumed(self, key: str) -> str | None:
        return self.db.session(self.session.text()).keyspace(KEYSPACE).get(key, level="session")

    def lock(self, key: str, ttl_ms: int) -> int:
        self.hold = self.rows.lock(key, ttl=ttl_ms / 1000).acquire(timeout=self.timeout)
        return self.hold.token

    def write_guarded(self, key: str, value: str, require: bool) -> None:
        def body(tx: capstan.Transaction) -> None:
            if require:
                tx.require(self.hold)
            tx.put(self.rows, key, value)

        self.db.transact(body)

    def unlock(self) -> None:
        self.hold.release()

    def serve(self, client: int, op: str, **arguments: Any) -> None:
        try:
            try:
                value = getattr(self, op.replace("-", "_"))(**arguments)
            except capstan.OutcomeUnknownError as unknown:
                if op not in SETTLED:
                    raise
                value = unknown.settle(self.timeout)
            reply(client, success(value))
        except Exception as error:
            reply(client, failure(error))


class Asynchronous:
    """One client of the asyncio form."""

    async def open(self, nodes: list[str], timeout_ms: int) -> None:
        self.timeout = timeout_ms / 1000
        self.db = capstan.aio.connect(nodes, timeout=self.timeout)
        self.rows = self.db.keyspace(KEYSPACE)
        self.session = self.db.session()

    async def close(self) -> None:
        await self.db.close()

    async def read(self, key: str) -> str | None:
        return await self.rows.get(key, level="strong")

    read_guarded = read

    async def increment(self, key: str, by: int) -> int:
        return await self.rows.increment(key, by)

    async def transfer(self, rows: Rows, amount: int, opening: int) -> None:
        async def body(tx: capstan.aio.Transaction) -> None:
            for (name, key), change in zip(rows, (-amount, amount), strict=True):
                keyspace = self.db.keyspace(name)
                tx.put(keyspace, key, changed(await tx.get(keyspace, key), change, opening))

        await self.db.transact(body)

    async def read_accounts(self, rows: Rows, opening: int) -> list[int]:
        async def body(tx: capstan.aio.Transaction) -> list[int]:
            parts = [await tx.get_many(self.db.keyspace(name), keys) for name, keys in grouped(rows)]
            return [balance(row, opening) for part in parts for row in part]

        return await self.db.transact(body)

    async def write_each(self, rows: Rows, value: str) -> None:
        session = self.session = self.db.session()
        puts = [session.keyspace(name).put(key, value) for name, key in rows]
        for result in await asyncio.gather(*puts, return_exceptions=True):
            if isinstance(result, capstan.OutcomeUnknownError):
                await result.settle(self.timeout)
            elif isinstance(result, BaseException):
                raise result

    async def read_session(self, key: str) -> str | None:
        return await self.session.keyspace(KEYSPACE).get(key, level="session")

    async def read_resumed(self, key: str) -> str | None:
        resumed = self.db.session(await self.session.text())
        return await resumed.keyspace(KEYSPACE).get(key, level="session")

    async def lock(self, key: str, ttl_ms: int) -> int:
        self.hold = await self.rows.lock(key, ttl=ttl_ms / 1000).acquire(timeout=self.timeout)
        return self.hold.token

    async def write_guarded(self, key: str, value: str, require: bool) -> None:
        async def body(tx: capstan.aio.Transaction) -> None:
            if require:
                tx.require(self.hold)
            tx.put(self.rows, key, value)

        await self.db.transact(body)

    async def unlock(self) -> None:
        await self.hold.release()

    async def serve(self, client: int, op: str, **arguments: Any) -> None:
        try:
            try:
                value = await getattr(self, op.replace("-", "_"))(**arguments)
            except capstan.OutcomeUnknownError as unknown:
                if op not in SETTLED:
                    raise
                value = await unknown.settle(self.timeout)
            reply(client, success(value))
        except Exception as error:
            reply(client, failure(error))


# The ops that are one call of the library, whose result is therefore that of settle.
SETTLED = {"increment", "transfer", "write-guarded"}


def grouped(rows: Rows) -> list[tuple[str, list[str]]]:
    return [(name, [key for _, key in run]) for name, run in groupby(rows, lambda row: row[0])]


def balance(row: str | None, opening: int) -> int:
    return opening if row is None else int(row)


def changed(row: str | None, change: int, opening: int) -> str:
    after = balance(row, opening) + change
    if after < 0:
        raise OverdrawnError
    return str(after)


def success(value: object) -> dict[str, object]:
    return {"type": "ok", "value": str(value) if isinstance(value, int) else value}


def failure(error: Exception) -> dict[str, object]:
    if isinstance(error, OverdrawnError):
        return {"type": "fail", "error": "INSUFFICIENT_FUNDS: nothing was written"}
    if isinstance(error, capstan.LockLostError):
        return {"type": "fail", "error": f"LOCK_LOST: {error}"}
    if isinstance(error, capstan.CapstanError):
        kind = "info" if isinstance(error, capstan.OutcomeUnknownError) else "fail"
        return {"type": kind, "error": f"{error.code}: {error}"}
    return {"type": "crash", "error": "".join(traceback.format_exception(error))}


def reply(client: int, fields: dict[str, object]) -> None:
    with output:
        sys.stdout.write(json.dumps({"client": client, **fields}) + "\n")
        sys.stdout.flush()


def main(form: str) -> None:
    logging.disable(logging.WARNING)  # Faults make renewals fail.
    loop = asyncio.new_event_loop()
    threading.Thread(target=loop.run_forever, daemon=True).start()
    clients: dict[int, Blocking | Asynchronous] = {}
    for line in sys.stdin:
        request = json.loads(line)
        if request["op"] == "open":
            clients[request["client"]] = Asynchronous() if form == "asyncio" else Blocking()
        client = clients[request["client"]]
        if request["op"] == "close":
            del clients[request["client"]]
        if isinstance(client, Asynchronous):
            asyncio.run_coroutine_threadsafe(client.serve(**request), loop)
        else:
            threading.Thread(target=client.serve, kwargs=request, daemon=True).start()


main(sys.argv[1])

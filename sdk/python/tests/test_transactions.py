import asyncio
import random
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import TIMEOUT, refused
from proxy import Exchange, disk_full
from test_outcomes import recreate

import capstan


@pytest.fixture
def other(node, name):
    """The same keyspace in another client."""
    with capstan.connect(node.url, timeout=TIMEOUT) as db:
        yield db.keyspace(name, codec=capstan.JSON)


def test_concurrent_transfers_keep_the_total(db, ks):
    ks.batch(capstan.Put(key, 100) for key in "abc")

    def transfer(i):
        def body(tx):
            source, target = "abc"[i % 3], "abc"[(i + 1) % 3]
            tx.put(ks, source, tx.get(ks, source) - i)
            tx.put(ks, target, tx.get(ks, target) + i)

        db.transact(body)
        return db.transact(lambda tx: sum(tx.get(ks, key) for key in "abc"))

    with ThreadPoolExecutor(4) as pool:
        assert set(pool.map(transfer, range(12))) == {300}
    assert ks.get_many(["a", "b", "c"]) == [108, 96, 96]


@pytest.mark.parametrize("seed", range(4))
def test_a_body_sees_its_own_writes_as_a_dictionary_would(db, ks, seed):
    choice = random.Random(seed).choice
    model = dict.fromkeys("aceg", 1)
    ks.batch(capstan.Put(key, value) for key, value in model.items())

    def body(tx):
        for _ in range(14):
            key, action = choice("abcdefgh"), choice(["put", "delete", "add", "add", "get", "scan"])
            if action == "put":
                tx.put(ks, key, 7)
                model[key] = 7
            elif action == "delete":
                tx.delete(ks, key)
                model.pop(key, None)
            elif action == "add":
                tx.increment(ks, key, 2)
                model[key] = model.get(key, 0) + 2
            elif action == "get":
                assert tx.get(ks, key) == model.get(key)
            else:
                reverse, limit = choice([False, True]), choice([1, 2, 3, None])
                rows = tx.scan(ks, start="b", limit=limit, reverse=reverse)
                expected = sorted((item for item in model.items() if item[0] >= "b"), reverse=reverse)
                assert [(row.key, row.value) for row in rows] == expected[:limit]

    for _ in range(3):
        db.transact(body)
        assert {row.key: row.value for row in ks.scan()} == model


def test_a_row_added_to_a_scanned_range_is_a_conflict(db, ks, other):
    counts = []

    def body(tx):
        counts.append(len(tx.scan(ks, prefix="order/")))
        if len(counts) == 1:
            other.put("order/1", 1)
        tx.put(ks, "count", counts[-1])

    db.transact(body)
    assert counts == [0, 1] and ks.get("count") == 1


@pytest.mark.parametrize("raises", [False, True])
def test_inconsistent_reads_never_leave_the_body(db, ks, other, raises):
    ks.batch([capstan.Put("a", 1), capstan.Put("b", 1)])
    seen = []

    def body(tx):
        a = tx.get(ks, "a")
        if not seen:
            other.batch([capstan.Put("a", 2), capstan.Put("b", 2)])
        seen.append((a, tx.get(ks, "b")))
        if raises and seen[-1][0] != seen[-1][1]:
            raise ArithmeticError
        return seen[-1]

    assert db.transact(body) == (2, 2) and seen == [(1, 2), (2, 2)]


@pytest.mark.parametrize("writes", [False, True])
def test_only_a_reader_retries_when_there_is_little_time_for_a_commit(db, ks, other, monkeypatch, writes):
    runs = []
    monkeypatch.setattr("capstan._transaction.monotonic", lambda: time.monotonic() + len(runs) * 0.4 * TIMEOUT)

    def body(tx):
        a = tx.get(ks, "a")
        if not runs:
            other.batch([capstan.Put("a", 2), capstan.Put("b", 2)])
        runs.append((a, tx.get(ks, "b")))
        if writes:
            tx.put(ks, "c", 1)
        return runs[-1]

    if writes:
        with refused("TRANSACTION_CONFLICT"):
            db.transact(body)
        assert runs == [(None, 2)] and ks.get("c") is None
    else:
        assert db.transact(body) == (2, 2) and runs == [(None, 2), (2, 2)]


def test_a_failed_body_writes_nothing(db, ks):
    escaped = []

    def raises(tx):
        escaped.append(tx)
        tx.put(ks, "a", 1)
        raise KeyError("mine")

    def ignores_a_failure(tx):
        tx.put(ks, "a", 1)
        with pytest.raises(TypeError):
            tx.put(ks, "b", object())

    with pytest.raises(KeyError, match="mine"):
        db.transact(raises)
    with pytest.raises(RuntimeError, match="ignored"):
        db.transact(ignores_a_failure)
    with pytest.raises(RuntimeError, match="ended"):
        escaped[0].put(ks, "a", 1)
    with refused("OPERATION_UNSUPPORTED"):
        db.transact(lambda tx: (tx.put(ks, "a", 1), tx.put(db.keyspace("eventual"), "a", "1")))
    assert ks.get("a") is None


def test_a_body_that_ignores_a_failed_read_does_not_commit(db, ks):
    def body(tx):
        with refused("KEYSPACE_UNKNOWN"):
            tx.get(db.keyspace("missing"), "a")
        tx.put(ks, "a", 1)

    with pytest.raises(RuntimeError, match="ignored"):
        db.transact(body)


def test_keyspaces_and_holds_of_other_clients_and_sessions_are_rejected(connect, node, db, ks):
    stranger = connect(node.url).keyspace(ks.name)
    for foreign in (stranger, db.session().keyspace(ks.name)):
        for body in (
            lambda tx, f=foreign: tx.get(f, "a"),
            lambda tx, f=foreign: tx.scan(f),
            lambda tx, f=foreign: tx.put(f, "a", "1"),
        ):
            with pytest.raises(TypeError, match=r"same client|another session"):
                db.transact(body)
        with pytest.raises(TypeError):
            db.consumer("mailer", foreign)
    with stranger.lock("billing").acquire() as hold, pytest.raises(TypeError, match="same client"):
        db.transact(lambda tx: tx.require(hold))
    db.session().transact(lambda tx: tx.put(ks, "a", 1))


def test_a_hold_whose_release_failed_cannot_be_required(connect, proxy, name):
    far = connect(proxy.url)
    with far.keyspace(name).lock("billing", ttl=60).acquire() as hold:
        proxy.next_writes = [disk_full]
    with pytest.raises(capstan.LockLostError):
        far.transact(lambda tx: tx.require(hold))


def test_every_increment_respects_its_bounds(db, ks):
    ks.batch([capstan.Put("stock", 1), capstan.Put("text", "x")])
    with refused("OUT_OF_BOUNDS"):
        db.transact(lambda tx: (tx.increment(ks, "stock", -2, min=0), tx.increment(ks, "stock", 5)))
    db.transact(lambda tx: tx.increment(ks, "stock", -1, min=0))
    with refused("OUT_OF_BOUNDS"):
        db.transact(lambda tx: tx.increment(ks, "stock", -1, min=0))
    with refused("NOT_A_NUMBER"):
        db.transact(lambda tx: tx.increment(ks, "text"))
    assert ks.get("stock") == 0


def test_a_blocking_client_refuses_an_async_body(node):
    async def body(tx):
        pass

    with pytest.raises(TypeError, match="aio"):
        capstan.connect(node.url).transact(body)


def test_a_lock_excludes_others_and_guards_transactions(db, ks):
    lock = ks.lock("billing", ttl=60)
    with lock.acquire() as first:
        with refused("LOCK_HELD"):
            lock.acquire(timeout=0)
        db.transact(lambda tx: (tx.require(first), tx.put(ks, "a", 1)))
        assert first.held and [row.key for row in ks.scan()] == ["a"]
    assert not first.held
    with lock.acquire(timeout=0) as second:
        assert second.token > first.token
        first.release()
        for body in (lambda tx: tx.require(first), lambda tx: (tx.require(first), tx.put(ks, "a", 2))):
            with pytest.raises(capstan.LockLostError):
                db.transact(body)
        db.transact(lambda tx: tx.require(second))
    assert ks.get("a") == 1


def test_a_holder_that_cannot_renew_is_replaced_and_fenced(connect, proxy, ks):
    far = connect(proxy.url)
    cut_off = far.keyspace(ks.name).lock("billing", ttl=1).acquire()
    proxy.later_writes = disk_full
    with ks.lock("billing", ttl=60).acquire():
        assert cut_off.wait_lost(TIMEOUT)
        proxy.later_writes, its = None, far.keyspace(ks.name)
        for body in (lambda tx: tx.require(cut_off), lambda tx: (tx.require(cut_off), tx.put(its, "a", "1"))):
            with pytest.raises(capstan.LockLostError):
                far.transact(body)
    assert ks.get("a") is None


def test_lost_responses_cost_neither_the_acquisition_nor_a_renewal(connect, proxy, ks):
    far = connect(proxy.url)
    proxy.next_writes = [Exchange.lose, Exchange.forward, Exchange.lose]
    with far.keyspace(ks.name).lock("billing", ttl=9).acquire(timeout=0) as hold:
        alive = far.keyspace(ks.name).with_options(level="strong")
        version = alive.get_row("{billing}lock/capstan.alive").version
        while len(proxy.keys()) < 4 or alive.get_row("{billing}lock/capstan.alive").version == version:
            assert not hold.wait_lost(0.2)
        far.transact(lambda tx: tx.require(hold))


def test_a_lock_is_lost_with_its_keyspace(db, ks, node):
    with ks.lock("billing", ttl=60).acquire() as hold:
        recreate(node, ks.name)
        with pytest.raises(capstan.LockLostError):
            db.transact(lambda tx: (tx.require(hold), tx.put(ks, "a", 1)))


def test_an_election_publishes_its_leader(ks):
    election = ks.election("scheduler", ttl=60)
    with election.campaign({"host": "a"}) as hold:
        assert election.leader() == capstan.Leader({"host": "a"}, hold.token)
    assert election.leader() is None


def test_a_canceled_acquisition_frees_the_lock(proxy, other):
    async def main():
        loop = asyncio.get_running_loop()
        async with capstan.aio.connect(proxy.url, timeout=TIMEOUT) as db:
            lock = db.keyspace(other.name).lock("billing", ttl=3600)
            proxy.next_writes = [
                lambda exchange: (exchange.lose(), loop.call_soon_threadsafe(task.cancel), exchange.hang())
            ]
            task = asyncio.create_task(lock.acquire())
            with pytest.raises(asyncio.CancelledError):
                await task
            async with lock.acquire(timeout=TIMEOUT) as hold:
                assert hold.held

    asyncio.run(main())

import dataclasses
import pickle
import threading
import time
from concurrent.futures import ThreadPoolExecutor, wait
from itertools import islice

import pytest
from conftest import refused
from proxy import Exchange, disk_full
from test_outcomes import recreate

import capstan
from capstan._codecs import Format


def test_a_watch_scans_follows_and_resumes(ks):
    ks.put("a", 1)
    scanned = []
    with ks.watch(start="scan", on_scanned=lambda: scanned.append(True)) as watch:
        assert next(watch).value == 1
        ks.delete("a")
        change = next(watch)
        assert (change.op, change.key, change.value, change.cause) == ("delete", "a", None, "delete")
        assert scanned == [True]
    assert list(watch) == []
    ks.put("b", 2)
    with ks.watch(after=watch.bookmark) as resumed:
        assert next(resumed).key == "b"


def test_watches_and_consumers_tell_no_previous_row_from_an_unknown_one(db, name):
    ks = db.keyspace(name, codec=capstan.JSON)
    ks.put("a", 1)
    with refused("OPERATION_UNSUPPORTED"), ks.watch(previous=True):
        pass
    db.ensure(name, feed_previous=True)
    ks.put("a", 2)
    ks.delete("a")
    ks.put("a", 3)

    with ks.watch(start="oldest", previous=True) as watch:
        early, *later = islice(watch, 4)
    assert [change.previous for change in later] == [1, 2, None]
    assert not early.previous_known
    with pytest.raises(RuntimeError, match="unknown"):
        _ = early.previous

    seen = []
    consumer = db.consumer("previous", ks, start="oldest", previous=True)

    def handle(change):
        seen.append(change.previous if change.previous_known else "unknown")
        if len(seen) == 4:
            consumer.stop()

    consumer.listen(handle)
    assert seen == ["unknown", 1, 2, None]


def test_changes_are_plain_data():
    def copied(**fields):
        change = Format(capstan.JSON, capstan.JSON).change({"op": "put", "key": "1", "value": "2", **fields})
        assert list(dataclasses.asdict(change)) == ["op", "key", "value", "version", "cause", "time", "expires_at"]
        return dataclasses.replace(pickle.loads(pickle.dumps(change)))

    assert not copied().previous_known
    assert copied(existed=False).previous is None
    assert copied(existed=True, previous="1").previous == 1
    undecodable = copied(existed=True, previous="{")
    with pytest.raises(capstan.CodecError, match="cannot decode"):
        _ = undecodable.previous


def test_a_watch_misses_nothing_when_its_stream_is_cut(connect, proxy, ks):
    proxy.fault = lambda exchange: exchange.stream(2) if "/watch" in exchange.path else exchange.forward()
    with connect(proxy.url).keyspace(ks.name).watch(key="a") as watch:
        for i in range(4):
            ks.put("a", i)
            assert next(watch).value == str(i)
    assert sum("after=" in path for _, path, _ in proxy.requests) >= 3


def test_rows_of_locks_and_rate_limiters_stay_out_of_scans_and_watches(db, name):
    ks = db.keyspace(name, codec=capstan.JSON, key_codec=capstan.tuple_keys(tag=1))
    with ks.watch() as watch, ks.lock("billing", ttl=60).acquire():
        for key in ("{api}rate", "{api}rate/buckets"):
            db.keyspace(name).put(key, "\x00")
        ks.put(("acme", 1), {})
        assert next(watch).key == ("acme", 1)
        assert list(ks.keys(limit=1, reverse=True)) == [("acme", 1)]
        assert [row.key for row in db.transact(lambda tx: tx.scan(ks))] == [("acme", 1)]


def test_closing_a_watch_ends_a_waiting_reader(ks):
    waiting = threading.Event()
    with ThreadPoolExecutor(1) as pool, ks.watch(start="scan", on_scanned=waiting.set) as watch:
        reader = pool.submit(list, watch)
        waiting.wait()
        assert ks.get("a") is None and not reader.done()
        watch.close()
        assert reader.result() == []


def test_a_watch_fails_rather_than_skip_changes(db, ks, node):
    with refused("OPERATION_UNSUPPORTED"), db.keyspace("strong").watch():
        pass
    with ks.watch() as watch:
        recreate(node, ks.name)
        with pytest.raises(capstan.RefusedError):
            list(islice(watch, 1))


def test_a_consumer_counts_each_change_once_despite_failures(connect, proxy, ks):
    far = connect(proxy.url)
    source, totals = (far.keyspace(name, codec=capstan.JSON) for name in (ks.name, "strong"))
    ks.batch(capstan.Put(f"k{i}", 10**i) for i in range(4))
    consumer, failures = far.consumer(ks.name, source, start="scan"), [ValueError("not yet")] * 2

    def handle(tx, change):
        if change.key == "k2" and failures:
            raise failures.pop()
        tx.increment(totals, ks.name, change.value)

    proxy.next_writes = [Exchange.lose, disk_full]
    with ThreadPoolExecutor(1) as pool:
        running = pool.submit(consumer.transact, handle)
        try:
            ks.put("k4", 10**4)
            while (totals.get(ks.name, level="strong") or 0) % 10**5 < 11111 and not running.done():
                wait([running], 0.05)
        finally:
            consumer.stop()
        running.result()
    assert totals.get(ks.name, level="strong") == 11111 and not failures


def test_a_lost_lock_ends_a_consumer(db, ks):
    with ks.lock("billing").acquire() as hold:
        ks.put("a", 1)
    with pytest.raises(capstan.LockLostError):
        db.consumer("guarded", ks, start="scan").transact(lambda tx, change: tx.require(hold))


def test_the_session_covers_the_changes_that_were_delivered(db, ks):
    watching, consuming = db.session(), db.session()
    empty = watching.text()
    with watching.keyspace(ks.name).watch() as watch:
        for i in range(3):
            ks.put("a", i)
            before = watching.text()
            next(watch)
            assert watching.text() != before
    texts, consumer = [], consuming.consumer("reader", consuming.keyspace(ks.name), start="scan")
    consumer.listen(lambda change: (texts.append(consuming.text()), consumer.stop()))
    assert len(texts[0]) > len(empty)


def test_a_consumer_continues_from_its_stored_bookmark(db, ks, node):
    def take_one():
        consumer, seen = db.consumer("mailer", ks, prefix="mail/", start="oldest"), []
        consumer.listen(lambda change: (seen.append(change.key), consumer.stop()))
        return seen

    ks.put("other", 0)
    for key in ("mail/1", "mail/2"):
        ks.put(key, 0)
        assert take_one() == [key]
    assert ks.name in node.kv("consumer", "list")


def test_a_full_keyspace_is_not_held_against_a_change(connect, node, proxy, ks):
    far, name = connect(proxy.url), ks.name + "-full"
    far.ensure(name, max_bytes=1024)
    full = far.keyspace(name)
    with refused("LIMIT_EXCEEDED"):
        for _ in range(1200):
            full.put("large", "x" * 2000)
            time.sleep(0.1)
    ks.put("a", 1)
    consumer, attempts = far.consumer(name, far.keyspace(ks.name), start="scan"), []

    def handle(tx, change):
        tx.put(full, change.key, "copied")
        attempts.append(change.key)
        if len(attempts) == 4:
            consumer.stop()

    consumer.transact(handle)
    assert not [path for _, path, _ in proxy.requests if "/failure" in path]

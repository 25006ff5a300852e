from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta

import pytest
from conftest import refused

import capstan
from capstan import Delete, Increment, Put


def test_any_key_and_value_comes_back_unchanged(db, name):
    ks = db.keyspace(name, codec=capstan.BYTES, key_codec=capstan.BYTES)
    rows = {b"..": b"", b"a#b?c&d=+%2F": b"\xff\x00", b"\xff{": b"x" * 2**20, "é🚲".encode(): b"text"}
    for key, value in rows.items():
        ks.put(key, value)
    assert [ks.get(key) for key in rows] == ks.get_many(rows) == list(rows.values())
    assert [(row.key, row.value) for row in ks.scan()] == sorted(rows.items())
    ks.delete(b"..")
    assert ks.get_many([b"..", b".."]) == [None, None]
    with refused("LIMIT_EXCEEDED"):
        ks.put(b"large", b"x" * (2**20 + 1))


def test_a_write_is_applied_only_if_its_condition_holds(ks):
    first = ks.put("a", 1, if_exists=False)
    assert ks.get_row("a").version == first.version
    ks.put("a", 2, if_version=first.version)
    for condition in ({"if_version": first.version}, {"if_exists": False}):
        with pytest.raises(capstan.ConditionFailedError):
            ks.put("a", 3, **condition)
    with pytest.raises(capstan.ConditionFailedError):
        ks.delete("a", if_version=first.version)
    assert ks.get("a") == 2


def test_expiry_is_set_kept_and_removed(ks):
    ks.put("a", 1, ttl=timedelta(hours=2))
    expiry = ks.get_row("a").expires_at
    assert expiry > datetime.now(UTC) + timedelta(hours=1)
    ks.put("a", 2, keep_expiry=True)
    assert ks.update("a", lambda value: value + 1, ttl=5) == 3
    assert ks.get_row("a").expires_at == expiry
    assert ks.touch("a", None) and not ks.touch("absent", 5)
    ks.update("a", lambda value: 0, ttl=3600)
    ks.update("new", lambda value: 0, ttl=3600)
    assert ks.get_row("a").expires_at is None and ks.get_row("new").expires_at is not None


def test_increments_are_exact_in_64_bits(ks):
    assert ks.increment("n", 2**63 - 1) == 2**63 - 1
    with refused("NUMBER_OVERFLOW"):
        ks.increment("n")


def test_concurrent_updates_all_count(connect, node, name):
    views = [connect(node.url).keyspace(name, codec=capstan.JSON) for _ in range(2)]
    with ThreadPoolExecutor(8) as pool:
        sums = pool.map(lambda i: views[i % 2].update("n", lambda n: (n or 0) + 1), range(16))
        assert sorted(sums) == list(range(1, 17))
    with pytest.raises(TypeError, match="returned None"):
        views[0].update("n", lambda n: None)
    assert views[0].get("n") == 16


def test_a_batch_is_atomic(ks):
    assert ks.batch([Put("a", 1, if_exists=False), Increment("n", 5), Delete("b")])[1] == 5
    with pytest.raises(capstan.ConditionFailedError) as failed:
        ks.batch([Increment("n"), Put("a", 2, if_exists=False)])
    assert failed.value.index == 1
    assert ks.get_many(["a", "n"]) == [1, 5]


def test_ranges_span_pages(ks):
    keys = [f"k{i:04}" for i in range(1100)]
    for i in range(0, 1100, 275):
        ks.batch(Put(key, 0) for key in keys[i : i + 275])
    assert [row.key for row in ks.scan(prefix="k")] == keys
    assert list(ks.keys(start="k0010", end="k1090", reverse=True, limit=1050)) == keys[1089:39:-1]
    assert list(ks.scan(limit=0)) == []
    pages = []
    writing = ks.with_options(on_receipt=lambda receipt: pages.append(receipt))
    assert len(list(writing.scan(snapshot=60))) == 1100 and len(pages) == 2
    assert ks.delete_range(prefix="k0") == 1000
    assert list(ks.keys()) == keys[1000:]


def test_a_snapshot_does_not_see_writes_between_its_pages(node, name):
    with capstan.connect(node.url, timeout=60) as db:
        ks = db.keyspace(name)
        for key in "abc":
            ks.put(key, "x" * 2**20)
        rows = ks.scan(snapshot=60)
        assert next(rows).key == "a"
        ks.delete("c")
        assert [row.key for row in rows] == ["b", "c"]


def test_levels_and_quorums_reach_the_node(db, ks):
    receipts = []
    for level in ("strong", "session", "eventual", capstan.Bounded(30)):
        ks.with_options(on_receipt=receipts.append).get("a", level=level)
    assert [each["level_asked"] for each in receipts] == ["strong", "session", "eventual", "bounded"]
    eventual = db.keyspace("eventual").with_options(quorum="all")
    for i in range(20):
        assert not eventual.put(ks.name, str(i)).superseded
    assert eventual.get(ks.name) == "19"


def test_crdts(db, name):
    assert db.ensure(name + "c", mode="eventual", siblings=True)
    ks = db.keyspace(name + "c")
    counter, wishes, cart = ks.counter("n"), ks.set("wishes"), ks.map("cart")
    counter.add(3)
    counter.add(2, idempotency_key="order-1")
    counter.add(2, idempotency_key="order-1")
    assert counter.get() == 5
    counter.reset()
    assert counter.get() == 0
    for element in ("a+b &", "c"):
        wishes.add(element)
        cart.put(element, "1", ttl=3600)
    wishes.remove("c")
    with pytest.raises(capstan.RefusedError, match="cannot be scanned"):
        list(ks.scan())
    with pytest.raises(TypeError, match="not a codec"):
        db.keyspace(name, codec="json")
    cart.remove("c")
    cart.put("a+b &", "2")
    assert wishes.elements() == ["a+b &"] and wishes.contains("a+b &") and not wishes.contains("c")
    assert cart.fields() == {"a+b &": "2"} and cart.get("a+b &") == "2" and cart.get("c") is None
    assert ks.delete_range(prefix="cart") > 0 and cart.fields() == {}


def test_ensure_compares_the_options(db, name):
    assert not db.ensure(name, feed=60)
    with refused("KEYSPACE_EXISTS"):
        db.ensure(name, mode="eventual")


def test_mistakes_are_reported(db, ks):
    with refused("KEYSPACE_UNKNOWN"):
        db.keyspace("missing").get("a")
    with pytest.raises(TypeError, match="codec"):
        db.keyspace(ks.name).put("a", 1)
    with pytest.raises(ValueError, match="ttl"):
        ks.put("a", 1, ttl=0)
    with pytest.raises(ValueError, match="level"):
        ks.get("a", level="best")
    with pytest.raises(ValueError, match="prefix"):
        ks.delete_range(prefix="")
    with pytest.raises(ValueError, match="URL"):
        capstan.connect("localhost:7600")
    db.keyspace(ks.name).put("text", "not JSON")
    with pytest.raises(capstan.CodecError, match="text"):
        ks.get("text")
    db.close()
    with refused("CLIENT_CLOSED"):
        ks.get("a")

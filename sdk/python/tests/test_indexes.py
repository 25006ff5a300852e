import json
from dataclasses import dataclass, make_dataclass
from datetime import UTC, datetime, timedelta, timezone
from decimal import Decimal
from enum import Enum, IntEnum
from uuid import UUID

import pydantic
import pytest
from conftest import refused
from proxy import Exchange, disk_full

import capstan

BY_STATUS = {"by-status": ["/status", "/n"]}
NOON = datetime(2026, 3, 5, 12, tzinfo=UTC)


class Color(Enum):
    RED = "red"


class Size(IntEnum):
    LARGE = 3


@pytest.fixture
def orders(db, name):
    """Twelve orders of ann and bob, of which the even ones are open. The index order is not the key order."""
    db.ensure(name + "o", hash_tags=True, indexes=BY_STATUS)
    orders = db.keyspace(name + "o", codec=capstan.JSON, key_codec=capstan.tuple_keys(tag=1))
    orders.batch(capstan.Put(key(n), {"status": "shipped" if n % 2 else "open", "n": n}) for n in range(12))
    return orders


def key(n):
    return "bob" if n % 3 else "ann", -n


def numbers(rows):
    return [row.value["n"] for row in rows]


def test_a_query_selects_and_orders_rows(orders, monkeypatch):
    monkeypatch.setattr("capstan._ranges.PAGE_ROWS_MAX", 4)
    query = orders.index("by-status").query
    assert numbers(query()) == [0, 2, 4, 6, 8, 10, 1, 3, 5, 7, 9, 11]
    assert numbers(query("open", start=2, end=10)) == [2, 4, 6, 8]
    assert numbers(query("open", end=0)) == []
    assert numbers(query(starts_with="sh", reverse=True, limit=5)) == [11, 9, 7, 5, 3]
    assert numbers(query("open", tag=("ann",))) == [0, 6]
    assert list(query("open", start=7).keys()) == [key(8), key(10)]
    assert list(query("open", 4.0)) == [orders.get_row(key(4))]
    with refused("LIMIT_EXCEEDED"):
        list(query("é" * 10_000))


def test_pages_continue_at_their_cursors_and_can_share_a_snapshot(orders):
    query = orders.index("by-status").query
    live, held = query("open"), query("open", snapshot=600)
    first, first_held = live.page(4), held.page(4)
    assert numbers(first.rows) == numbers(first_held.rows) == [0, 2, 4, 6]
    orders.put(key(9), {"status": "open", "n": 9})
    second = query("open", start=1).page(4, first.cursor)
    assert (numbers(second.rows), second.cursor) == ([8, 9, 10], None)
    assert numbers(held.page(4, first_held.cursor).rows) == [8, 10]
    assert query("lost").page(4) == capstan.Page([], None)
    for other, cursor in ((query("shipped"), first.cursor), (live, first.cursor + "&reverse")):
        with refused("INVALID_ARGUMENT"):
            other.page(4, cursor)


def test_a_query_has_a_level_and_a_session_and_passes_empty_pages(connect, proxy, orders, db):
    receipts = []
    far = connect(proxy.url).session(db.text()).keyspace(orders.name, codec=capstan.JSON)
    query = far.with_options(on_receipt=receipts.append).index("by-status").query
    for level in ("strong", capstan.Bounded(60), "eventual", "session"):
        assert numbers(query("open", 2, level=level)) == [2]
    assert [each["level_asked"] for each in receipts] == ["strong", "bounded", "eventual", "session"]
    assert proxy.requests[-1][2]["Capstan-Session"]

    def empty(exchange):
        proxy.fault = Exchange.forward
        exchange.reply(200, json.dumps({"rows": [], "cursor": cursor}).encode())

    cursor = query("open").page(5).cursor
    proxy.fault = empty
    assert numbers(query("open").page(5).rows) == [10]


def test_values_are_converted_as_the_codecs_store_them(db, name):
    db.ensure(name, indexes={"by-v": ["/v"]})
    rows = db.keyspace(name, codec=capstan.BYTES)
    values = [True, 1, False, 0, "1", "", 'a+b&"é🚲%\0', 2**63 + 1, 2**63, 1e22, 0.1, NOON, NOON.replace(tzinfo=None)]
    values += [NOON.date(), UUID(int=7), Decimal("10.50"), Color.RED, Size.LARGE]
    for i, value in enumerate(values):
        models = {"d": make_dataclass("M", [("v", type(value))]), "p": pydantic.create_model("M", v=type(value))}
        rows.batch([capstan.Put(f"{i}{kind}", capstan.json_of(m).encode(m(v=value))) for kind, m in models.items()])
    for i, value in enumerate(values):
        assert list(rows.index("by-v").query(value).keys()) == [f"{i}d", f"{i}p"], value


def test_the_times_of_all_languages_sort_together(db, name):
    @dataclass
    class Event:
        at: datetime

    db.ensure(name, indexes={"by-time": ["/at"]})
    events = db.keyspace(name, codec=capstan.json_of(Event))
    events.put("python", Event(NOON.astimezone(timezone(timedelta(hours=-8))) + timedelta(microseconds=1)))
    others = {
        "java-instant": "2026-03-05T12:00:00Z",
        "typescript-instant": "2026-03-05T12:00:00.000000001Z",
        "typescript-date": "2026-03-05T12:00:00.001Z",
        "java-offset": "2026-03-05T11:01-01:00",
    }
    db.keyspace(name, codec=capstan.JSON).batch(capstan.Put(key, {"at": at}) for key, at in others.items())
    query = events.index("by-time").query
    order = ["java-instant", "typescript-instant", "python", "typescript-date", "java-offset"]
    assert [row.key for row in query(start=NOON)] == order
    after_noon = capstan.Instant(int(NOON.timestamp()) * 10**9 + 1)
    assert list(query(start=after_noon, end=NOON + timedelta(milliseconds=1)).keys()) == order[1:3]
    assert list(query(NOON + timedelta(minutes=1)).keys()) == order[4:]


def test_unusable_arguments_are_rejected_before_any_request(connect, proxy):
    db = connect(proxy.url)
    query = db.keyspace("orders").index("by-status").query
    for value in (None, float("nan"), float("inf"), ["open"], {"a": 1}, b"open", capstan.Instant(10**30)):
        with pytest.raises((TypeError, ValueError), match=r"an index cannot find|years"):
            query("open", value)
    for message, options in [
        ("Decimal", {"start": Decimal(9)}),
        ("nan", {"end": float("nan")}),
        ("either", {"starts_with": "a", "end": "b"}),
        ("must be a str", {"starts_with": 1}),
        ("hash tag", {"tag": ""}),
        ("hash tag", {"tag": "{ann}/1"}),
    ]:
        with pytest.raises((TypeError, ValueError), match=message):
            query(**options)
    for components, tag in ((0, ("ann",)), (2, ("ann",)), (1, ("ann", 1))):
        with pytest.raises(ValueError, match="hash tag"):
            db.keyspace("orders", key_codec=capstan.tuple_keys(components)).index("by-status").query(tag=tag)
    for paged, size in ((query(), 0), (query(limit=5), 5)):
        with pytest.raises(ValueError, match="size"):
            paged.page(size)
    for indexes in (["/status"], {"by-status": "/status"}):
        with pytest.raises(TypeError, match="JSON pointers"):
            db.ensure("orders", indexes=indexes)
    assert proxy.requests == []


def test_a_text_key_has_its_tag_with_or_without_braces(db, name):
    db.ensure(name + "t", hash_tags=True, indexes={"by-value": [""]})
    rows = db.keyspace(name + "t")
    rows.batch([capstan.Put("{zoë}1", "7"), capstan.Put("{bob}1", "7")])
    for tag in ("zoë", "{zoë}"):
        assert list(rows.index("by-value").query(7, tag=tag).keys()) == ["{zoë}1"]


def test_a_query_in_the_body_of_a_transaction_is_refused(db, orders):
    query = orders.index("by-status").query("open")
    with pytest.raises(RuntimeError, match="cannot be part of a transaction"):
        db.transact(lambda tx: (tx.delete(orders, key(0)), query.page(1)))
    assert numbers(query.page(1).rows) == [0]


def test_ensure_creates_only_what_is_missing_and_never_drops(db, name):
    rows = db.keyspace(name)
    rows.batch([capstan.Put("a", '{"status":"open","n":1}'), capstan.Put("b", "text")])
    assert not db.ensure(name, indexes=BY_STATUS)
    status = rows.index("by-status").status()
    assert (status.fields, status.ready, status.indexed_rows, status.skipped_rows) == (["/status", "/n"], True, 1, 1)
    with refused("OPERATION_UNSUPPORTED"):
        db.ensure(name + "e", mode="eventual", indexes=BY_STATUS)
    with refused("INDEX_EXISTS"):
        db.ensure(name, indexes={"by-n": ["/n"], "by-status": ["/n", "/status"]})
    db.ensure(name, indexes=BY_STATUS)
    db.ensure(name, indexes={"by-x": ("/x",)})
    assert [each.name for each in rows.indexes()] == ["by-status", "by-x"]
    assert (rows.index("by-x").drop(), rows.index("by-x").drop()) == (True, False)
    for call in (rows.index("by-x").status, lambda: rows.index("by-x").query().page(1)):
        with refused("INDEX_UNKNOWN"):
            call()


def test_ensure_warns_of_an_index_that_skips_every_row(db, name, caplog):
    db.keyspace(name).batch([capstan.Put("a", '{"status":"open","n":1}'), capstan.Put("b", "text")])
    db.ensure(name, indexes={**BY_STATUS, "typo": ["/staus"]})
    db.ensure(name, indexes=BY_STATUS)
    [warning] = caplog.messages
    assert f"'typo' of '{name}' is empty" in warning and "/staus" in warning


def test_a_long_build_is_logged_and_its_refusals_are_not_retried(connect, proxy, name, caplog, monkeypatch):
    db = connect(proxy.url)
    db.ensure(name, indexes=BY_STATUS)
    assert caplog.text == ""
    building = {**vars(db.keyspace(name).indexes()[0]), "ready": False, "shards": 4, "ready_shards": 3}

    def slow(exchange):
        if "/indexes?" in exchange.path:
            return exchange.reply(200, json.dumps({"indexes": [building]}).encode())
        return exchange.refuse("INDEX_BUILDING", retryable=False) if "/rows?" in exchange.path else exchange.forward()

    proxy.fault = slow
    proxy.requests.clear()
    monkeypatch.setattr("capstan._ensure.backoff", lambda polls, *_: 0 if polls < 2 else 3600)
    db.ensure(name, indexes=BY_STATUS)
    assert "['by-status']" in caplog.text and "not known to be ready" in caplog.text
    with refused("INDEX_BUILDING"):
        db.keyspace(name).index("by-status").query().page(1)
    assert [path.split("?")[0].rsplit("/")[-1] for _, path, _ in proxy.requests] == [name, *["indexes"] * 3, "rows"]

    building["silent_shards"] = [1]
    proxy.requests.clear()
    db.ensure(name, indexes=BY_STATUS)
    assert len(proxy.requests) == len(caplog.records) == 2


def test_lost_changes_can_be_settled_and_a_drop_spares_a_later_index(connect, proxy, name):
    db = connect(proxy.url)
    rows = db.keyspace(name)

    def unknown(method, change):
        faults = [Exchange.lose, disk_full]
        proxy.fault = lambda it: faults.pop(0)(it) if faults and it.command == method else it.forward()
        with pytest.raises(capstan.OutcomeUnknownError, match="may have been") as raised:
            change()
        return raised.value

    unknown("PUT", lambda: db.ensure(name, indexes=BY_STATUS)).settle()
    assert rows.index("by-status").status().ready
    drop = unknown("DELETE", rows.index("by-status").drop)
    db.ensure(name, indexes={"by-status": ["/state"]})
    assert drop.settle() is True
    assert [each.fields for each in rows.indexes()] == [["/state"]]


def test_a_node_without_the_routes_of_indexes_is_named_as_release_4(connect, proxy):
    error = {"code": "PATH_UNKNOWN", "message": "no such path; a key is at", "outcome": "refused", "retryable": False}
    proxy.fault = lambda exchange: exchange.reply(404, json.dumps({"error": error}).encode())
    with refused("VERSION_UNSUPPORTED"):
        connect(proxy.url).keyspace("strong").indexes()

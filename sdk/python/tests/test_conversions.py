from contextlib import nullcontext

import pytest
from conftest import refused
from proxy import Exchange

import capstan


def test_a_client_continues_across_conversions(db, name, node):
    rows = db.keyspace(name)
    rows.put("a", "1")
    node.kv("keyspace", "convert", name, "--mode", "eventual", "--yes")
    assert rows.get("a") == "1"
    rows.put("a", "2")
    with refused("KEYSPACE_EXISTS"):
        db.ensure(name, feed=3600)
    assert not db.ensure(name, feed=3600, indexes={"by-n": ["/n"]}, any_layout=True)

    node.kv("keyspace", "convert", name, "--mode", "strong", "--yes")
    db.transact(lambda tx: tx.put(rows, "a", tx.get(rows, "a") + "3"))
    assert rows.get("a") == "23"


def test_ensure_turns_on_the_feed_that_a_conversion_dropped(db, name, node):
    node.kv("keyspace", "convert", name, "--mode", "eventual", "--yes")
    node.kv("keyspace", "convert", name, "--mode", "strong", "--yes")
    assert not db.ensure(name, feed=3600, feed_previous=True, any_layout=True)
    assert not db.ensure(name, feed=3600, feed_previous=True, feed_at_least=False)


def test_an_update_says_that_it_needs_a_strong_keyspace(db, name, node):
    node.kv("keyspace", "convert", name, "--mode", "eventual", "--yes")
    with pytest.raises(capstan.RefusedError, match=r"update.* need a STRONG keyspace"):
        db.keyspace(name).update("a", lambda value: "1")


@pytest.mark.parametrize("connect", ["blocking"], indirect=True)  # the other fixture reads all pages at once
def test_a_scan_continues_across_conversions_but_not_a_drop(db, name, node, monkeypatch):
    monkeypatch.setattr("capstan._ranges.PAGE_ROWS_MAX", 1)
    rows = db.keyspace(name)
    for key in "abcd":
        rows.put(key, "v")
    scan = iter(rows.scan())
    assert next(scan).key == "a"
    for mode, key in (("eventual", "b"), ("strong", "c")):
        node.kv("keyspace", "convert", name, "--mode", mode, "--yes")
        assert next(scan).key == key

    node.kv("keyspace", "drop", name, "--yes")
    node.kv("keyspace", "create", name)
    with refused("KEYSPACE_GONE"):
        next(scan)


@pytest.mark.parametrize("any_layout", [True, False])
def test_ensure_notices_a_swap_during_its_wait_for_indexes(connect, proxy, name, node, caplog, monkeypatch, any_layout):
    def swap_first(exchange):
        if "/indexes?" in exchange.path:
            proxy.fault = Exchange.forward
            node.kv("keyspace", "convert", name, "--mode", "eventual", "--yes")
        exchange.forward()

    db = connect(proxy.url)
    proxy.fault = swap_first
    monkeypatch.setattr("capstan._ensure.backoff", lambda polls, *_: 0 if polls < 5 else 3600)
    with nullcontext() if any_layout else refused("KEYSPACE_EXISTS"):
        db.ensure(name, indexes={"by-n": ["/n"]}, any_layout=any_layout)
    assert [method for method, _, _ in proxy.requests] == ["PUT", "GET", "PUT"]
    assert caplog.text == ""


def test_ensure_continues_if_a_swap_overtakes_its_request_for_the_indexes(connect, proxy, name):
    faults = [Exchange.forward, lambda it: it.refuse("KEYSPACE_GONE", retryable=False)]
    proxy.fault = lambda it: faults.pop(0)(it) if faults else it.forward()
    connect(proxy.url).ensure(name, indexes={"by-n": ["/n"]})
    assert [method for method, _, _ in proxy.requests][:4] == ["PUT", "GET", "PUT", "GET"]


@pytest.mark.parametrize("outage", [Exchange.refuse, Exchange.lose])
def test_ensure_outlasts_a_brief_outage_of_its_repeated_request(connect, proxy, name, caplog, outage):
    faults = [Exchange.forward, lambda it: it.refuse("KEYSPACE_GONE", retryable=False), outage, outage]
    proxy.fault = lambda it: faults.pop(0)(it) if faults else it.forward()
    connect(proxy.url).ensure(name, indexes={"by-n": ["/n"]})
    assert [method for method, _, _ in proxy.requests][:6] == ["PUT", "GET", "PUT", "PUT", "PUT", "GET"]
    assert caplog.text == ""

import asyncio
import json
import os
import pickle
import signal
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import pytest
import urllib3
from conftest import TIMEOUT, refused
from proxy import Exchange, Proxy, disk_full

import capstan
from capstan import OutcomeUnknownError
from capstan._nodes import Nodes


@pytest.fixture
def far(connect, proxy):
    """A client behind the proxy."""
    return connect(proxy.url)


def recreate(node, name):
    assert urllib3.request("DELETE", f"{node.url}/v1/keyspaces/{name}?confirm={name}").status == 200
    with capstan.connect(node.url, timeout=TIMEOUT) as db:
        db.ensure(name, feed=3600)


def test_a_write_whose_responses_are_lost_is_applied_once(far, proxy, name):
    proxy.next_writes = [Exchange.lose, Exchange.refuse, lambda exchange: exchange.reply(502, b"Bad Gateway")]
    assert far.keyspace(name).increment("n") == 1
    assert len(proxy.keys()) == 4 and len(set(proxy.keys())) == 1


@pytest.mark.parametrize("write", [lambda ks: ks.put("a", "1", if_exists=False), lambda ks: ks.delete("a")])
def test_a_refusal_after_a_lost_response_is_unknown_until_settled(far, proxy, name, write):
    proxy.next_writes = [Exchange.lose, disk_full, disk_full]
    with pytest.raises(OutcomeUnknownError) as unknown:
        write(far.keyspace(name))
    with pytest.raises(OutcomeUnknownError):
        unknown.value.settle()
    assert unknown.value.settle() == unknown.value.settle()
    assert len(proxy.keys()) == 4 and len(set(proxy.keys())) == 1


def test_a_refusal_of_every_attempt_is_definite(far, proxy, name):
    proxy.next_writes = [Exchange.refuse, disk_full]
    with refused("DISK_FULL"):
        far.keyspace(name).put("a", "1")


def test_a_refusal_is_not_retried_with_hardly_any_time_left(connect, proxy, name, monkeypatch):
    def refuse_late(exchange):
        monkeypatch.setattr("capstan._nodes.monotonic", lambda: deadlines[-1] - 0.05)
        exchange.refuse("OVERLOADED")

    def exchange(self, request, deadline):
        deadlines.append(deadline)
        return original(self, request, deadline)

    deadlines, original = [], Nodes.exchange
    monkeypatch.setattr(Nodes, "exchange", exchange)
    proxy.next_writes = [refuse_late, disk_full]
    with refused("OVERLOADED"):
        connect([proxy.url, proxy.url]).keyspace(name).put("a", "1")
    assert len(proxy.keys()) == 1


def test_a_write_is_not_resent_once_the_cluster_may_have_forgotten_it(far, proxy, name, monkeypatch):
    proxy.next_writes = [Exchange.lose, disk_full]
    with pytest.raises(OutcomeUnknownError) as unknown:
        far.keyspace(name).increment("n")
    monkeypatch.setattr("capstan._nodes._RESEND_SECONDS_MAX", 0)
    with pytest.raises(OutcomeUnknownError, match="would not recognize"):
        unknown.value.settle()
    assert len(proxy.keys()) == 2
    assert pickle.loads(pickle.dumps(unknown.value)).code == "OUTCOME_UNKNOWN"


@pytest.mark.parametrize("clock", ["time", "monotonic"])
def test_the_retry_loop_stops_when_either_clock_says_that_the_key_is_forgotten(
    connect, proxy, name, monkeypatch, clock
):
    def lose_for_an_hour(exchange):
        monkeypatch.setattr(f"capstan._nodes.{clock}", lambda: getattr(time, clock)() + 3600)
        exchange.lose()

    proxy.next_writes = [lose_for_an_hour]
    with pytest.raises(OutcomeUnknownError, match="would not recognize"):
        connect(proxy.url, timeout=86400).keyspace(name).increment("n")
    assert len(proxy.keys()) == 1


def test_keys_ascend_unless_the_clock_was_set_back_by_much(monkeypatch):
    now, keys = time.time_ns(), []
    for seconds in (3600, 3600, 3598, 0):
        monkeypatch.setattr("capstan._call.time", SimpleNamespace(time_ns=lambda s=seconds: now + s * 10**9))
        keys.append(capstan._call.new_key())
    assert keys[3] < keys[0] < keys[1] < keys[2]


def test_a_failing_receipt_function_does_not_hide_a_write(ks, caplog):
    assert ks.with_options(on_receipt=lambda receipt: 1 / 0).increment("n") == 1
    assert "ZeroDivisionError" in caplog.text


def test_a_retry_stays_out_of_a_replaced_keyspace(far, proxy, node, name):
    ks = far.keyspace(name)
    proxy.next_writes = [Exchange.lose, lambda exchange: (recreate(node, name), exchange.forward())]
    with pytest.raises(OutcomeUnknownError, match="KEYSPACE_GONE"):
        ks.increment("n")
    assert ks.increment("n") == 1
    recreate(node, name)
    assert far.transact(lambda tx: tx.get(ks, "n")) is None


def test_a_counter_gets_no_key_and_is_not_resent(far, proxy, name):
    far.ensure(name + "c", mode="eventual", siblings=True)
    counter = far.keyspace(name + "c").counter("n")
    proxy.next_writes = [Exchange.lose]
    with pytest.raises(OutcomeUnknownError) as unknown:
        counter.add()
    with pytest.raises(OutcomeUnknownError):
        unknown.value.settle()
    assert counter.get() == 1 and proxy.keys() == []


def test_a_stamp_that_is_too_old_is_replaced_only_before_any_doubt(far, proxy, name):
    def too_old(exchange):
        exchange.refuse("STAMP_TOO_OLD", retryable=False)

    proxy.next_writes = [too_old, Exchange.lose, too_old]
    with pytest.raises(OutcomeUnknownError):
        far.keyspace("eventual").put(name, "1")
    first, second, third = proxy.keys()
    assert first < second == third


def test_an_unknown_transaction_is_not_run_again_and_its_rows_are_read_strongly(far, proxy, name):
    receipts, runs = [], []
    ks = far.keyspace(name).with_options(on_receipt=receipts.append)

    def body(tx):
        runs.append(tx.get(ks, "a"))
        tx.put(ks, "a", "1")
        tx.put(ks, "b", "1")
        return "result"

    proxy.next_writes = [Exchange.lose, disk_full]
    with pytest.raises(OutcomeUnknownError) as unknown:
        far.transact(body)
    assert ks.get("a") == "1" and len(list(ks.scan())) == 2
    far.session(far.text()).keyspace(name).with_options(on_receipt=receipts.append).get("a")
    assert unknown.value.settle() == "result" and runs == [None]
    ks.get("a")
    assert [each["level_asked"] for each in receipts[:2] + receipts[3:]] == ["strong", "strong", ""]
    assert receipts[2]["level_given"] == "strong"


def test_a_range_deletion_resumes_when_settled(far, proxy, name):
    ks = far.keyspace(name)
    ks.batch(capstan.Put(f"k{i}", "") for i in range(9))
    proxy.next_writes = [Exchange.lose, disk_full]
    with pytest.raises(OutcomeUnknownError) as unknown:
        ks.delete_range(prefix="k")
    assert unknown.value.settle() == 9


def test_a_call_gets_past_dead_and_silent_nodes_and_stays_with_the_one_that_works(
    connect, proxy, node, name, monkeypatch
):
    with socket.socket() as dead, Proxy(node.port) as silent:
        dead.bind(("127.0.0.1", 0))
        dead_url = f"http://127.0.0.1:{dead.getsockname()[1]}"
        ks = connect([dead_url, silent.url, proxy.url]).keyspace(name)
        assert ks.get("n") is None
        silent.fault = Exchange.hang
        with monkeypatch.context() as impatient:
            impatient.setattr("capstan._nodes._ATTEMPT_SECONDS_MAX", 0.3)
            assert ks.increment("n") == 1
        asked = len(silent.requests)
        assert ks.increment("n") == 2 and len(silent.requests) == asked > 2
        with refused("UNAVAILABLE"):
            connect(dead_url, timeout=0.1).keyspace(name).put("a", "1")


def test_redirects_and_the_environments_proxy_are_ignored(connect, proxy, node, name, monkeypatch):
    monkeypatch.setenv("http_proxy", proxy.url)
    monkeypatch.setenv("no_proxy", "")
    assert connect(node.url).keyspace(name).get("a") is None and proxy.requests == []
    proxy.fault = lambda exchange: exchange.reply(307, b"", [("Location", node.url + exchange.path)])
    with refused("UNAVAILABLE"):
        connect(proxy.url).keyspace(name).get("a")


def test_a_canceled_transaction_stays_in_doubt(proxy, name):
    async def main():
        loop, receipts = asyncio.get_running_loop(), []
        async with capstan.aio.connect(proxy.url, timeout=TIMEOUT) as db:
            ks = db.keyspace(name).with_options(on_receipt=receipts.append)
            proxy.next_writes = [lambda exchange: (loop.call_soon_threadsafe(task.cancel), exchange.hang())]
            task = asyncio.create_task(db.transact(lambda tx: tx.put(ks, "a", "1")))
            with pytest.raises(asyncio.CancelledError):
                await task
            await ks.get("a")
            assert receipts[0]["level_asked"] == "strong"

    asyncio.run(main())


def test_an_interrupted_transaction_stays_in_doubt(proxy, name):
    def interrupt(exchange):
        signal.pthread_kill(threading.main_thread().ident, signal.SIGUSR1)
        exchange.hang()

    receipts = []
    previous = signal.signal(signal.SIGUSR1, signal.default_int_handler)
    with capstan.connect(proxy.url, timeout=TIMEOUT) as db:
        ks = db.keyspace(name).with_options(on_receipt=receipts.append)
        proxy.next_writes = [interrupt]
        with pytest.raises(KeyboardInterrupt):
            db.transact(lambda tx: tx.put(ks, "a", "1"))
        ks.get("a")
    signal.signal(signal.SIGUSR1, previous)
    assert receipts[0]["level_asked"] == "strong"


@pytest.mark.filterwarnings("ignore:.*fork.*:DeprecationWarning")
def test_a_forked_child_has_its_own_connections_and_keys(node, name):
    with capstan.connect(node.url, timeout=TIMEOUT) as db:
        ks = db.keyspace(name)
        with ks.lock("parent", ttl=60).acquire() as hold:
            child = os.fork()
            status = 1
            try:
                own = "child" if child == 0 else "parent"
                status = int([ks.increment(own) for _ in range(30)] != list(range(1, 31)))
                if child == 0:
                    hold.release()
            finally:
                if child == 0:
                    os._exit(status)
            assert status == 0 and os.waitpid(child, 0)[1] == 0
            db.transact(lambda tx: tx.require(hold))


def test_concurrent_calls_of_a_session_send_few_tokens_and_lose_none(far, proxy, name):
    ks = far.keyspace(name)
    ks.get("first")
    arrived = threading.Barrier(32)
    proxy.next_writes = [lambda exchange: (arrived.wait(), exchange.forward())] * 32
    received = []

    def issue(exchange):
        received.append(exchange.body.decode() or exchange.headers["Capstan-Session"])
        exchange.forward()

    with ThreadPoolExecutor(32) as pool:
        versions = list(pool.map(lambda i: ks.put(f"k{i}", "1").version, range(32)))
        proxy.fault = issue
        assert list(pool.map(lambda i: ks.get(f"k{i}"), range(32))) == ["1"] * 32
    # Writes that share a log entry return the same token.
    assert max(len(tokens.split(",")) for tokens in received) >= len({version[:18] for version in versions})
    assert max(headers.get("Capstan-Session", "").count(",") for _, _, headers in proxy.requests) < 8
    assert far.session(far.text(max_length=100)).keyspace(name).get("k0") == "1"


def test_bad_session_texts_are_refused(db, name):
    assert db.session(db.session().text()).keyspace(name).get("a") is None
    for text in ("a,b", "AAAA"):
        with refused("TOKEN_MALFORMED"):
            db.session(text).keyspace(name).put("a", "1")


def test_calls_pass_over_a_node_of_release_4_or_name_it(connect, node, proxy, name):
    def release_4(exchange):
        if "key_base64" not in exchange.path:
            return exchange.forward(without=["capstan-incarnation"])
        message = "unexpected parameter 'key_base64'; expected one of [key, ttl]"
        error = {"code": "INVALID_ARGUMENT", "message": message, "outcome": "refused", "retryable": False}
        return exchange.reply(400, json.dumps({"error": error}).encode())

    proxy.fault = release_4
    assert connect([proxy.url, node.url]).keyspace(name).increment("n") == 1
    with pytest.raises(capstan.RefusedError, match=r"VERSION_UNSUPPORTED.*runs release 4"):
        connect(proxy.url).keyspace(name).increment("n")


def test_calls_take_turns_with_one_token_until_the_upgrade_is_finished(far, proxy, name):
    proxy.fault = lambda exchange: exchange.forward(without=["capstan-incarnation"])
    ks = far.keyspace(name)
    with ThreadPoolExecutor(8) as pool:
        assert sorted(pool.map(lambda i: ks.increment("n"), range(16))) == list(range(1, 17))
    assert far.text()
    for _, path, headers in proxy.requests:
        assert "," not in headers.get("Capstan-Session", "") and "Capstan-Incarnation" not in headers
        assert "/v1/session" not in path
    proxy.fault = Exchange.forward
    ks.get("n")
    ks.get("n")
    assert "Capstan-Incarnation" in proxy.requests[-1][2]

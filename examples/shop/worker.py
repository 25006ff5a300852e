"""Counts the units that the shop has sold of each product. Usage: worker.py [URL...]"""

import sys
from typing import Any

import capstan

db = capstan.connect(sys.argv[1:] or [f"http://127.0.0.1:{port}" for port in (7600, 7601, 7602)])
db.ensure("shop-sales", feed=24 * 3600)
sales = db.keyspace("shop-sales")
orders = db.keyspace("shop-orders", key_codec=capstan.tuple_keys(tag=1), codec=capstan.JSON)


def count(tx: capstan.Transaction, change: capstan.Change[Any, Any]) -> None:
    # The shop stores each order twice: under its id, and under its time.
    if change.value is not None and change.key[1] == "by-id":
        for line in change.value["lines"]:
            tx.increment(sales, line["product"]["id"], line["quantity"])


# The increments commit with the consumer's bookmark, so each order counts once, also after a crash.
db.consumer("sales", orders, start="scan").transact(count)

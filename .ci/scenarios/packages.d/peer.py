"""Continues a session, and tries a lock, a claim and an index. Usage: peer.py URL SESSION; see Together.java."""

import sys
from dataclasses import dataclass
from datetime import datetime

import capstan

session = capstan.connect(sys.argv[1]).session(sys.argv[2])
rows = session.keyspace("strong")
rows.put("visitors", f"{rows.get('visitors')}+python")
try:
    with rows.lock("shared", ttl=10).acquire(timeout=0) as hold:
        token = hold.token
except capstan.RefusedError as e:
    if e.code != "LOCK_HELD":
        raise
    token = 0
leader = rows.election("chief", ttl=10).leader()


@dataclass
class Visit:
    at: datetime


names = session.keyspace("names").unique()
try:
    session.transact(lambda tx: names.claim(tx, "java", "python"))
    owner = None
except capstan.ValueTakenError as taken:
    owner = taken.owner
session.transact(lambda tx: names.claim(tx, "python", "python"))

session.ensure("visits", indexes={"by-time": ["/at"]})
visits = session.keyspace("visits", codec=capstan.json_of(Visit))
visits.put("python", Visit(datetime.fromisoformat("2026-03-05T04:00:00.000001-08:00")))
order = ",".join(visits.index("by-time").query().keys())
print(session.text(), token, leader and leader.value, owner, order)

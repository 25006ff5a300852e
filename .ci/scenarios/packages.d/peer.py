"""Continues a session, and tries a lock. Usage: peer.py URL SESSION; see Together.java."""

import sys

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
print(session.text(), token, leader and leader.value)

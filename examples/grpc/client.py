"""Usage: client.py 127.0.0.1:7400 127.0.0.1:7401 ...    (stubs: see docs/clients/grpc.md)"""

import itertools
import sys
import time
import uuid

import grpc

from capstan.v1 import keyvalue_pb2 as kv
from capstan.v1 import keyvalue_pb2_grpc as rpc

RETRY = {"UNAVAILABLE", "UNKNOWN", "DEADLINE_EXCEEDED", "RESOURCE_EXHAUSTED"}
addresses = sys.argv[1:] or ["127.0.0.1:7400"]
nodes = itertools.cycle(rpc.KeyValueStub(grpc.insecure_channel(each)) for each in addresses)
session = b""


def call(method, request, **header):
    """Sends each attempt to the next node. Retrying is safe because every write has an idempotency key."""
    global session
    request.header.CopyFrom(kv.OperationHeader(keyspace="strong", session=session, **header))
    for attempts_left in reversed(range(30)):
        try:
            response = getattr(next(nodes), method)(request, timeout=5)
            session = response.header.session or session
            return response.result
        except grpc.RpcError as error:
            if error.code().name not in RETRY or not attempts_left:
                raise  # A write may have been applied, by this attempt or an earlier one.
            time.sleep(0.3)


greeting = f"greeting/{uuid.uuid4()}".encode()
put = kv.PutRequest(put=kv.Put(key=greeting, value=b"hello", ttl_millis=600_000))
call("Put", put, idempotency_key=str(uuid.uuid4()))
for level in "session", "strong", "eventual":  # Only the eventual read may miss the write.
    row = call("Get", kv.GetRequest(get=kv.Get(key=greeting)), level=f"LEVEL_{level.upper()}")
    print(f"{level}: {row.value.decode() if row.found else '(absent)'}")

increment = kv.IncrementRequest(increment=kv.Increment(key=b"visits", delta=1))
key = str(uuid.uuid4())
for attempt in "increment", "retry":  # The retry returns the first result and adds nothing.
    print(f"{attempt}: {call('Increment', increment, idempotency_key=key).value}")

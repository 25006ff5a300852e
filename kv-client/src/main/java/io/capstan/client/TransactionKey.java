package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.v1.Transact;

/** A key in one incarnation of a keyspace, so that a transaction cannot reach a recreated one. */
record TransactionKey(String keyspace, int incarnation, ByteString bytes) {
  TransactionKey {
    Limits.checkKey(bytes.size());
  }

  String describe() {
    return "key %s of keyspace '%s'".formatted(Printed.bytes(bytes.toByteArray()), keyspace);
  }

  Transact.Step.Builder newStep() {
    return Transact.Step.newBuilder().setKeyspace(keyspace).setKeyspaceIncarnation(incarnation);
  }
}

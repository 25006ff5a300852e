package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.protocol.TransactSteps;
import io.capstan.v1.Get;
import io.capstan.v1.Transact;

/** A row that a transaction reads or writes. */
record TransactionKey(String keyspace, ByteString bytes) {
  TransactionKey {
    Limits.checkKey(bytes.size());
  }

  static TransactionKey of(String keyspace, byte[] key) {
    return new TransactionKey(keyspace, ByteString.copyFrom(key));
  }

  /** Returns the row of a step that is not a range. */
  static TransactionKey of(Transact.Step step) {
    return new TransactionKey(step.getKeyspace(), TransactSteps.key(step));
  }

  String describe() {
    return "key %s of keyspace '%s'".formatted(Printed.bytes(bytes.toByteArray()), keyspace);
  }

  Transact.Step.Builder newStep() {
    return Transact.Step.newBuilder().setKeyspace(keyspace);
  }

  Transact.Step get() {
    return newStep().setGet(Get.newBuilder().setKey(bytes)).build();
  }
}

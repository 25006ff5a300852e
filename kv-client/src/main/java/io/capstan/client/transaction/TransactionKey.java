package io.capstan.client.transaction;

import com.google.protobuf.ByteString;
import io.capstan.client.util.Printed;
import io.capstan.limits.Limits;
import io.capstan.protocol.TransactSteps;
import io.capstan.v1.Get;
import io.capstan.v1.Transact;

/** A row that a transaction reads or writes. */
public record TransactionKey(String keyspace, ByteString bytes) {
  public TransactionKey {
    Limits.checkKey(bytes.size());
  }

  public static TransactionKey of(String keyspace, byte[] key) {
    return new TransactionKey(keyspace, ByteString.copyFrom(key));
  }

  /** Returns the row of a step that is not a range. */
  static TransactionKey of(Transact.Step step) {
    return new TransactionKey(step.getKeyspace(), TransactSteps.key(step));
  }

  public String describe() {
    return "key %s of keyspace '%s'".formatted(Printed.bytes(bytes.toByteArray()), keyspace);
  }

  Transact.Step.Builder newStep() {
    return Transact.Step.newBuilder().setKeyspace(keyspace);
  }

  Transact.Step get() {
    return newStep().setGet(Get.newBuilder().setKey(bytes)).build();
  }
}

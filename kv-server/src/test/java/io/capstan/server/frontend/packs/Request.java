package io.capstan.server.frontend.packs;

import com.google.protobuf.ByteString;
import io.capstan.v1.Get;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Put;

/** An operation that can be sent any number of times, alone or in any pack. */
sealed interface Request {
  Caller caller();

  Keyspace keyspace();

  ByteString key();

  /** Returns the header with which the operation is sent alone. */
  OperationHeader header();

  Operation operation();

  default boolean isStrong() {
    return keyspace().getMode() == Mode.MODE_STRONG;
  }

  /** A put of a unique value. Its route includes its request id or stamp. */
  record Write(Caller caller, Keyspace keyspace, OperationHeader route, Put put)
      implements Request {
    @Override
    public ByteString key() {
      return put.getKey();
    }

    @Override
    public OperationHeader header() {
      var header = route.toBuilder();
      if (route.hasRequestId()) {
        header.getRequestIdBuilder().setFirstIncomplete(caller.firstIncomplete(route));
      }
      return header.build();
    }

    @Override
    public Operation operation() {
      return Operation.newBuilder().setPut(put).build();
    }

    @Override
    public String toString() {
      return "put " + key().toStringUtf8() + " = " + put.getValue().toStringUtf8().strip();
    }
  }

  /** A get, which must not return a version below {@code floor}. */
  record Read(
      Caller caller, Keyspace keyspace, OperationHeader header, ByteString key, ByteString floor)
      implements Request {
    @Override
    public Operation operation() {
      return Operation.newBuilder().setGet(Get.newBuilder().setKey(key)).build();
    }

    @Override
    public String toString() {
      return "get " + key.toStringUtf8() + " at " + header.getLevel();
    }
  }
}

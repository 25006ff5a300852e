package io.capstan.server.coordinator;

import com.google.protobuf.ByteString;
import io.capstan.v1.BatchWrite;
import io.capstan.v1.CompareAndSet;
import io.capstan.v1.Delete;
import io.capstan.v1.FindOutcome;
import io.capstan.v1.Get;
import io.capstan.v1.GetAndSet;
import io.capstan.v1.Increment;
import io.capstan.v1.OpenSession;
import io.capstan.v1.Operation;
import io.capstan.v1.Put;
import io.capstan.v1.Touch;
import java.util.List;
import java.util.stream.IntStream;

/** Factory methods for operations in tests. */
public final class Operations {
  private Operations() {}

  public static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }

  public static Operation get(String key) {
    return Operation.newBuilder().setGet(Get.newBuilder().setKey(text(key))).build();
  }

  public static Operation put(String key, String value) {
    Put put = Put.newBuilder().setKey(text(key)).setValue(text(value)).build();
    return Operation.newBuilder().setPut(put).build();
  }

  public static Operation delete(String key) {
    return Operation.newBuilder().setDelete(Delete.newBuilder().setKey(text(key))).build();
  }

  public static Operation increment(String key, long delta) {
    return Operation.newBuilder()
        .setIncrement(Increment.newBuilder().setKey(text(key)).setDelta(delta))
        .build();
  }

  public static Operation touch(String key, long ttlMillis) {
    return Operation.newBuilder()
        .setTouch(Touch.newBuilder().setKey(text(key)).setTtlMillis(ttlMillis))
        .build();
  }

  public static Operation getAndSet(String key, String value) {
    return Operation.newBuilder()
        .setGetAndSet(GetAndSet.newBuilder().setKey(text(key)).setValue(text(value)))
        .build();
  }

  public static Operation getAndDelete(String key) {
    return Operation.newBuilder()
        .setGetAndSet(GetAndSet.newBuilder().setKey(text(key)).setDelete(true))
        .build();
  }

  public static Operation compareAndSet(CompareAndSet.Builder request) {
    return Operation.newBuilder().setCompareAndSet(request.setKey(text("k"))).build();
  }

  public static Operation openSession(int shard) {
    return Operation.newBuilder().setOpenSession(OpenSession.newBuilder().setShard(shard)).build();
  }

  /** Returns a lookup of the outcome of a write of the given kind. */
  static Operation findOutcome(int shard, Operation write) {
    return Operation.newBuilder()
        .setFindOutcome(FindOutcome.newBuilder().setShard(shard).setWrite(write))
        .build();
  }

  /** Returns a batch of the given writes. */
  public static Operation batch(Operation... writes) {
    var batch = BatchWrite.newBuilder();
    for (Operation write : writes) {
      var item = batch.addWritesBuilder();
      switch (write.getKindCase()) {
        case PUT -> item.setPut(write.getPut());
        case DELETE -> item.setDelete(write.getDelete());
        case COMPARE_AND_SET -> item.setCompareAndSet(write.getCompareAndSet());
        case INCREMENT -> item.setIncrement(write.getIncrement());
        default -> throw new AssertionError(write);
      }
    }
    return Operation.newBuilder().setBatchWrite(batch).build();
  }

  public static Operation batchGet(List<String> keys) {
    var operation = Operation.newBuilder();
    keys.forEach(key -> operation.getBatchGetBuilder().addKeys(text(key)));
    return operation.build();
  }

  /** Returns the keys {@code k0}, {@code k1}, and so on. */
  public static List<String> keys(int count) {
    return IntStream.range(0, count).mapToObj(i -> "k" + i).toList();
  }
}

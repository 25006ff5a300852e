package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.v1.BatchGet;
import io.capstan.v1.BatchWrite;
import io.capstan.v1.CompareAndSet;
import io.capstan.v1.Delete;
import io.capstan.v1.DeleteRange;
import io.capstan.v1.Get;
import io.capstan.v1.GetAndSet;
import io.capstan.v1.Increment;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Put;
import io.capstan.v1.Touch;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Builds protocol messages from callers' arguments, checking limits before anything is sent. */
final class Operations {
  private Operations() {}

  static OperationHeader header(String keyspace, RequestOptions options) {
    Level level = options.level();
    return OperationHeader.newBuilder()
        .setKeyspace(keyspace)
        .setLevel(level.kind().proto())
        .setMaxStalenessMillis(
            (int) level.maxStaleness().map(d -> d.toMillis()).orElse(0L).longValue())
        .setWantReceipt(options.receipt())
        .setQuorum(options.quorum().proto())
        .setTraceparent(options.traceparent().orElse(""))
        .build();
  }

  static Operation get(ByteString key) {
    Limits.checkKey(key.size());
    return Operation.newBuilder().setGet(Get.newBuilder().setKey(key)).build();
  }

  static Operation put(ByteString key, ByteString value, Duration ttl) {
    return Operation.newBuilder().setPut(putOf(key, value, ttl)).build();
  }

  static Operation delete(ByteString key) {
    return Operation.newBuilder().setDelete(deleteOf(key)).build();
  }

  static Operation compareAndSet(
      ByteString key, Expected expected, Optional<ByteString> value, Duration ttl) {
    return Operation.newBuilder().setCompareAndSet(casOf(key, expected, value, ttl)).build();
  }

  /** Builds a compare-and-set that returns the current row if its condition fails. */
  static Operation compareAndSetOrGet(
      ByteString key, Expected expected, Optional<ByteString> value, Duration ttl) {
    CompareAndSet cas = casOf(key, expected, value, ttl).toBuilder().setWantPresent(true).build();
    return Operation.newBuilder().setCompareAndSet(cas).build();
  }

  static Operation compareAndSetKeepingExpiry(
      ByteString key, Expected expected, ByteString value, Duration ttl) {
    var cas = casOf(key, expected, Optional.of(value), ttl).toBuilder();
    return Operation.newBuilder()
        .setCompareAndSet(cas.setWantPresent(true).setKeepExpiry(true))
        .build();
  }

  static Put putKeepingExpiry(ByteString key, ByteString value, Duration ttl) {
    return putOf(key, value, ttl).toBuilder().setKeepExpiry(true).build();
  }

  static Operation increment(ByteString key, long delta, Duration ttl) {
    return Operation.newBuilder().setIncrement(incrementOf(key, delta, ttl)).build();
  }

  /** Builds a get-and-set, or a get-and-delete if {@code value} is empty. */
  static Operation getAndSet(ByteString key, Optional<ByteString> value, Duration ttl) {
    Limits.checkKey(key.size());
    value.ifPresent(bytes -> Limits.checkValue(bytes.size()));
    GetAndSet.Builder change = GetAndSet.newBuilder().setKey(key).setTtlMillis(ttlMillis(ttl));
    value.ifPresentOrElse(change::setValue, () -> change.setDelete(true));
    return Operation.newBuilder().setGetAndSet(change).build();
  }

  static Operation deleteRange(int shard, ScanRange range, ByteString start) {
    DeleteRange.Builder part =
        DeleteRange.newBuilder()
            .setShard(shard)
            .setPrefix(range.prefix())
            .setStart(start)
            .setEnd(range.end());
    return Operation.newBuilder().setDeleteRange(part).build();
  }

  static Operation touch(ByteString key, Duration ttl) {
    Limits.checkKey(key.size());
    Touch touch = Touch.newBuilder().setKey(key).setTtlMillis(ttlMillis(ttl)).build();
    return Operation.newBuilder().setTouch(touch).build();
  }

  static Operation batchGet(List<ByteString> keys) {
    Limits.checkBatch(keys.size());
    keys.forEach(key -> Limits.checkKey(key.size()));
    return Operation.newBuilder().setBatchGet(BatchGet.newBuilder().addAllKeys(keys)).build();
  }

  static Operation batchWrite(List<WriteOp> writes) {
    Limits.checkBatch(writes.size());
    List<BatchWrite.Write> parts = writes.stream().map(Operations::writeOf).toList();
    Limits.checkFrame(parts.stream().mapToInt(BatchWrite.Write::getSerializedSize).sum());
    BatchWrite.Builder batch = BatchWrite.newBuilder().addAllWrites(parts);
    return Operation.newBuilder().setBatchWrite(batch).build();
  }

  private static BatchWrite.Write writeOf(WriteOp write) {
    BatchWrite.Write.Builder builder = BatchWrite.Write.newBuilder();
    if (write instanceof WriteOp.Put put) {
      builder.setPut(putOf(put.key(), put.value(), put.ttl()));
    } else if (write instanceof WriteOp.Delete delete) {
      builder.setDelete(deleteOf(delete.key()));
    } else if (write instanceof WriteOp.CompareAndSet cas) {
      builder.setCompareAndSet(casOf(cas.key(), cas.expected(), cas.value(), cas.ttl()));
    } else if (write instanceof WriteOp.Increment increment) {
      builder.setIncrement(incrementOf(increment.key(), increment.delta(), increment.ttl()));
    } else {
      throw new AssertionError(write);
    }
    return builder.build();
  }

  static Put putOf(ByteString key, ByteString value, Duration ttl) {
    Limits.checkKey(key.size());
    Limits.checkValue(value.size());
    return Put.newBuilder().setKey(key).setValue(value).setTtlMillis(ttlMillis(ttl)).build();
  }

  /** Converts a TTL to milliseconds, never rounding it to 0, which means no expiration. */
  static long ttlMillis(Duration ttl) {
    long millis = TimeUnit.MILLISECONDS.convert(ttl);
    long rounded = millis == 0 ? Integer.signum(ttl.compareTo(Duration.ZERO)) : millis;
    Limits.checkTtl(rounded);
    return rounded;
  }

  static Delete deleteOf(ByteString key) {
    Limits.checkKey(key.size());
    return Delete.newBuilder().setKey(key).build();
  }

  private static CompareAndSet casOf(
      ByteString key, Expected expected, Optional<ByteString> value, Duration ttl) {
    Limits.checkKey(key.size());
    value.ifPresent(bytes -> Limits.checkValue(bytes.size()));
    CompareAndSet.Builder cas = CompareAndSet.newBuilder().setKey(key).setTtlMillis(ttlMillis(ttl));
    if (expected instanceof Expected.Version version) {
      cas.setVersion(version.version());
    } else if (expected instanceof Expected.Value expectedValue) {
      Limits.checkValue(expectedValue.value().size());
      cas.setExpectedValue(expectedValue.value());
    } else if (expected instanceof Expected.Present) {
      cas.setPresent(true);
    } else {
      cas.setAbsent(true);
    }
    value.ifPresentOrElse(cas::setValue, () -> cas.setDelete(true));
    return cas.build();
  }

  private static Increment incrementOf(ByteString key, long delta, Duration ttl) {
    Limits.checkKey(key.size());
    return Increment.newBuilder().setKey(key).setDelta(delta).setTtlMillis(ttlMillis(ttl)).build();
  }
}

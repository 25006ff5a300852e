package io.capstan.etcd;

import static com.google.protobuf.ByteString.copyFromUtf8;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeyRanges;
import io.etcd.jetcd.api.DeleteRangeRequest;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchRequest;
import java.util.function.Consumer;

/** Factories for the requests of tests. */
final class Requests {
  private Requests() {}

  static PutRequest.Builder put(String key, int valueBytes) {
    return PutRequest.newBuilder()
        .setKey(copyFromUtf8(key))
        .setValue(ByteString.copyFrom(new byte[valueBytes]));
  }

  static RangeRequest.Builder range(String prefix) {
    return RangeRequest.newBuilder().setKey(copyFromUtf8(prefix)).setRangeEnd(end(prefix));
  }

  static DeleteRangeRequest.Builder delete(String prefix) {
    return DeleteRangeRequest.newBuilder().setKey(copyFromUtf8(prefix)).setRangeEnd(end(prefix));
  }

  static WatchRequest watch(String prefix, Consumer<WatchCreateRequest.Builder> options) {
    var create =
        WatchCreateRequest.newBuilder().setKey(copyFromUtf8(prefix)).setRangeEnd(end(prefix));
    options.accept(create);
    return WatchRequest.newBuilder().setCreateRequest(create).build();
  }

  static String key(String prefix, int number) {
    return prefix + (1_000_000 + number);
  }

  /** Stores numbered rows, in as few transactions as possible. */
  static void fill(KVGrpc.KVBlockingStub kv, String prefix, int rows, int valueBytes, long lease) {
    int step = Math.max(1, Math.min(128, (1 << 20) / valueBytes));
    for (int first = 0; first < rows; first += step) {
      TxnRequest.Builder puts = TxnRequest.newBuilder();
      for (int i = first; i < Math.min(rows, first + step); i++) {
        puts.addSuccessBuilder().setRequestPut(put(key(prefix, i), valueBytes).setLease(lease));
      }
      kv.txn(puts.build());
    }
  }

  private static ByteString end(String prefix) {
    return KeyRanges.prefixEnd(copyFromUtf8(prefix));
  }
}

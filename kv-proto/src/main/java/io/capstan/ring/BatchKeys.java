package io.capstan.ring;

import com.google.protobuf.ByteString;
import io.capstan.v1.BatchWrite;
import java.util.List;

/** The keys that determine where a batch is routed. */
public final class BatchKeys {
  private BatchKeys() {}

  /** Returns the key of each write, in order. A write of an unknown kind has the empty key. */
  public static List<ByteString> of(BatchWrite batch) {
    return batch.getWritesList().stream().map(BatchKeys::key).toList();
  }

  private static ByteString key(BatchWrite.Write write) {
    return switch (write.getKindCase()) {
      case PUT -> write.getPut().getKey();
      case DELETE -> write.getDelete().getKey();
      case COMPARE_AND_SET -> write.getCompareAndSet().getKey();
      case INCREMENT -> write.getIncrement().getKey();
      case KIND_NOT_SET -> ByteString.EMPTY;
    };
  }
}

package io.capstan.server.core.index;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.IndexHead;
import io.capstan.log.v1.IndexState;
import io.capstan.log.v1.IndexStateOrBuilder;
import io.capstan.log.v1.ReverseRecord;
import io.capstan.server.core.history.Records;
import io.capstan.v1.IndexDefinition;
import java.util.Comparator;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Functions on an {@link IndexHead}. A shard that has logged no definitions has no head. */
public final class IndexHeads {
  static final Comparator<ByteString> KEY_ORDER = ByteString.unsignedLexicographicalComparator();

  private IndexHeads() {}

  /** Returns the stored head, or null if there is none. */
  public static @Nullable IndexHead read(Records records) {
    return records.get(IndexKeys.HEAD, IndexHead.parser());
  }

  /** Returns the version of the definitions, or 0 without a head. */
  public static int version(@Nullable IndexHead head) {
    return head == null ? 0 : head.getConfig().getSettings().getVersion();
  }

  /** Returns the state of the index with exactly this definition, or null. */
  public static @Nullable IndexState state(@Nullable IndexHead head, IndexDefinition index) {
    int position =
        head == null ? -1 : head.getConfig().getSettings().getIndexesList().indexOf(index);
    return head == null || position < 0 ? null : head.getStates(position);
  }

  /** Returns an index's part of a reverse record, or null if the index has not reached the row. */
  public static ReverseRecord.@Nullable Part part(ReverseRecord record, IndexStateOrBuilder index) {
    for (ReverseRecord.Part part : record.getPartsList()) {
      if (part.getId() == index.getId() && part.getStarted() == index.getStarted()) {
        return part;
      }
    }
    return null;
  }

  public static boolean isReady(@Nullable IndexState state) {
    return state != null && !state.hasCursor();
  }

  /** Returns the number of indexes that are building. */
  public static int building(IndexHead head) {
    return (int) head.getStatesList().stream().filter(IndexState::hasCursor).count();
  }

  /** Returns the lowest cursor, or empty if no index is building. */
  public static Optional<ByteString> cursor(IndexHead head) {
    return head.getStatesList().stream()
        .filter(IndexState::hasCursor)
        .map(IndexState::getCursor)
        .min(KEY_ORDER);
  }

  /** Returns a head whose indexes are all building, and will visit the rows from a key on. */
  public static IndexHead rewound(IndexHead head, ByteString key) {
    IndexHead.Builder rewound = head.toBuilder();
    for (IndexState.Builder state : rewound.getStatesBuilderList()) {
      if (!state.hasCursor() || KEY_ORDER.compare(key, state.getCursor()) < 0) {
        state.setCursor(key);
      }
    }
    return rewound.build();
  }
}

package io.capstan.server.coordinator;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.capstan.server.coordinator.request.Routing;
import io.capstan.server.coordinator.request.StampFloors;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.PackedPuts;
import io.capstan.v1.Quorum;
import java.util.List;
import java.util.Set;

/**
 * The requests and keyspaces for which packed gets and puts may bypass the single path (quorums.md
 * Q13, Q14).
 *
 * <p>The packed paths implement only plain reads and unconditional puts, and would silently ignore
 * any other feature. These rules therefore list what is allowed: a new field of the header, the
 * keyspace or its options sends a pack down the single path until the field is added here. The
 * packed paths still defer on what they find at run time, such as a moving slice or a locked row.
 */
final class PackingRules {
  private static final AllowedFields HEADER =
      new AllowedFields(
          OperationHeader.getDescriptor(),
          OperationHeader.KEYSPACE_FIELD_NUMBER,
          OperationHeader.KEYSPACE_INCARNATION_FIELD_NUMBER,
          OperationHeader.LEVEL_FIELD_NUMBER,
          OperationHeader.MAX_STALENESS_MILLIS_FIELD_NUMBER,
          OperationHeader.SESSION_FIELD_NUMBER,
          OperationHeader.WANT_RECEIPT_FIELD_NUMBER,
          OperationHeader.OMIT_STAGES_FIELD_NUMBER,
          OperationHeader.DEADLINE_MILLIS_FIELD_NUMBER,
          OperationHeader.QUORUM_FIELD_NUMBER,
          OperationHeader.STAMP_FIELD_NUMBER,
          OperationHeader.SHARD_FIELD_NUMBER,
          OperationHeader.NO_FORWARDING_FIELD_NUMBER,
          OperationHeader.SLICES_FIELD_NUMBER,
          OperationHeader.SINGLE_SHARD_FIELD_NUMBER,
          OperationHeader.REGION_FIELD_NUMBER,
          OperationHeader.FOLLOWER_READ_FIELD_NUMBER);

  private static final AllowedFields HEADER_FOR_STRONG_PUTS =
      HEADER.and(OperationHeader.REQUEST_ID_FIELD_NUMBER);

  private static final AllowedFields KEYSPACE_FOR_GETS =
      new AllowedFields(
          Keyspace.getDescriptor(),
          Keyspace.NAME_FIELD_NUMBER,
          Keyspace.INCARNATION_FIELD_NUMBER,
          Keyspace.MODE_FIELD_NUMBER,
          Keyspace.OPTIONS_FIELD_NUMBER,
          Keyspace.HASH_TAGS_FIELD_NUMBER,
          Keyspace.LINEARIZABLE_REGISTER_FIELD_NUMBER,
          Keyspace.HISTORY_FIELD_NUMBER,
          Keyspace.PINNED_FIELD_NUMBER,
          Keyspace.FEED_FIELD_NUMBER,
          Keyspace.INDEXES_FIELD_NUMBER,
          Keyspace.OVER_LIMIT_FIELD_NUMBER,
          Keyspace.CONVERSION_FIELD_NUMBER,
          Keyspace.CONVERSION_ABANDONED_FIELD_NUMBER,
          Keyspace.ORIGIN_FIELD_NUMBER,
          Keyspace.FENCE_EPOCH_FIELD_NUMBER,
          Keyspace.FORMER_NAME_FIELD_NUMBER);

  /** Omits {@code over_limit}, because only the single path refuses writes for it. */
  private static final AllowedFields KEYSPACE_FOR_PUTS =
      new AllowedFields(
          Keyspace.getDescriptor(),
          Keyspace.NAME_FIELD_NUMBER,
          Keyspace.INCARNATION_FIELD_NUMBER,
          Keyspace.MODE_FIELD_NUMBER,
          Keyspace.OPTIONS_FIELD_NUMBER,
          Keyspace.HASH_TAGS_FIELD_NUMBER,
          Keyspace.CONVERSION_FIELD_NUMBER,
          Keyspace.CONVERSION_ABANDONED_FIELD_NUMBER,
          Keyspace.ORIGIN_FIELD_NUMBER,
          Keyspace.FENCE_EPOCH_FIELD_NUMBER,
          Keyspace.FORMER_NAME_FIELD_NUMBER);

  private static final AllowedFields KEYSPACE_FOR_STRONG_PUTS =
      KEYSPACE_FOR_PUTS.and(
          Keyspace.PINNED_FIELD_NUMBER, Keyspace.FEED_FIELD_NUMBER, Keyspace.INDEXES_FIELD_NUMBER);

  private static final AllowedFields OPTIONS =
      new AllowedFields(
          KeyspaceOptions.getDescriptor(),
          KeyspaceOptions.DEFAULT_LEVEL_FIELD_NUMBER,
          KeyspaceOptions.MAX_VALUE_BYTES_FIELD_NUMBER,
          KeyspaceOptions.READ_QUORUM_FIELD_NUMBER,
          KeyspaceOptions.WRITE_QUORUM_FIELD_NUMBER,
          KeyspaceOptions.MIN_WRITE_FIELD_NUMBER,
          KeyspaceOptions.SYNC_INTERVAL_MILLIS_FIELD_NUMBER,
          KeyspaceOptions.MAX_BYTES_FIELD_NUMBER,
          KeyspaceOptions.MAX_RATE_FIELD_NUMBER);

  private static final AllowedFields OPTIONS_FOR_GETS =
      OPTIONS.and(KeyspaceOptions.READ_ONLY_FIELD_NUMBER);

  private PackingRules() {}

  static boolean allowsGets(Keyspace keyspace, OperationHeader header) {
    boolean mayWriteBack =
        keyspace.getLinearizableRegister() && Routing.level(header, keyspace) == Level.LEVEL_STRONG;
    return !mayWriteBack
        && HEADER.cover(header)
        && KEYSPACE_FOR_GETS.cover(keyspace)
        && OPTIONS_FOR_GETS.cover(keyspace.getOptions());
  }

  static boolean allowsPuts(Keyspace keyspace, OperationHeader header, PackedPuts puts) {

    return keyspace.getMode() == Mode.MODE_EVENTUAL
        && HEADER.cover(header)
        && KEYSPACE_FOR_PUTS.cover(keyspace)
        && StampFloors.allow(keyspace, puts.getStampsList())
        && allowsValues(keyspace.getOptions(), puts);
  }

  /** Requires the header of a single put, which has a stamp if the pack has stamps. */
  static boolean allowsStrongPuts(Keyspace keyspace, OperationHeader header, PackedPuts puts) {
    return header.getStamp().isEmpty()
        && header.getQuorum() == Quorum.QUORUM_UNSPECIFIED
        && HEADER_FOR_STRONG_PUTS.cover(header)
        && KEYSPACE_FOR_STRONG_PUTS.cover(keyspace)
        && allowsValues(keyspace.getOptions(), puts);
  }

  private static boolean allowsValues(KeyspaceOptions options, PackedPuts puts) {
    int valueBytesMax = options.getMaxValueBytes();
    return OPTIONS.cover(options)
        && (valueBytesMax == 0
            || puts.getValuesList().stream().allMatch(value -> value.size() <= valueBytesMax));
  }

  /** The fields that a message may set. A check reads only the few other fields. */
  private static final class AllowedFields {
    private final FieldDescriptor[] others;

    AllowedFields(Descriptor type, Integer... numbers) {
      this(type.getFields(), numbers);
    }

    private AllowedFields(List<FieldDescriptor> fields, Integer... numbers) {
      Set<Integer> allowed = Set.of(numbers);
      this.others =
          fields.stream()
              .filter(field -> !allowed.contains(field.getNumber()))
              .toArray(FieldDescriptor[]::new);
    }

    AllowedFields and(Integer... numbers) {
      return new AllowedFields(List.of(others), numbers);
    }

    boolean cover(Message message) {
      for (FieldDescriptor field : others) {
        if (field.isRepeated()
            ? message.getRepeatedFieldCount(field) > 0
            : message.hasField(field)) {
          return false;
        }
      }
      return message.getUnknownFields().isEmpty();
    }
  }
}

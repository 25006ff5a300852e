package io.capstan.server.observability.metrics;

import io.capstan.protocol.OperationTraits;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.Operation.KindCase;
import io.capstan.v1.Quorum;
import java.util.Locale;

/** The properties of a request that determine its cost, as its header states them. */
record RequestKind(KindCase operation, Level level, Quorum quorum, String keyspace) {
  /** Returns the level and quorum in words, with the keyspace's defaults for unspecified ones. */
  String describeLevel(Keyspace defaults) {
    KeyspaceOptions options = defaults.getOptions();
    boolean reads = isRead();
    String readLevel = name(first(level, options.getDefaultLevel(), Level.LEVEL_SESSION));
    if (defaults.getMode() != Mode.MODE_EVENTUAL) {
      return reads ? readLevel : "";
    }
    Quorum byDefault = reads ? options.getReadQuorum() : options.getWriteQuorum();
    return (reads ? readLevel + ", " : "")
        + "quorum "
        + name(first(quorum, byDefault, Quorum.QUORUM_MAJORITY));
  }

  private boolean isRead() {
    var field = Operation.getDescriptor().findFieldByNumber(operation.getNumber());
    if (field == null) {
      return false;
    }
    var example = Operation.newBuilder();
    example.setField(field, example.newBuilderForField(field).build());
    return OperationTraits.of(example.build()).effect() == OperationTraits.Effect.READS;
  }

  /** Returns the first value that is not the enum's UNSPECIFIED. */
  private static <E extends Enum<E>> E first(E requested, E ofKeyspace, E otherwise) {
    if (!isUnspecified(requested)) {
      return requested;
    }
    return isUnspecified(ofKeyspace) ? otherwise : ofKeyspace;
  }

  private static boolean isUnspecified(Enum<?> value) {
    return value.name().endsWith("_UNSPECIFIED");
  }

  private static String name(Enum<?> value) {
    String name = value.name();
    return name.substring(name.indexOf('_') + 1).toLowerCase(Locale.ROOT).replace('_', '-');
  }
}

package io.capstan.client.shell.bulk.mapping;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.bulk.mapping.RowAssembly.Component;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The stores whose JSON exports {@code --from} reads, and the conventions of those exports. */
public enum Origin {
  /** The output of {@code consul kv export}, or of the HTTP API, which capitalizes the names. */
  CONSUL("Consul"),
  /** The output of {@code etcdctl get -w json}. */
  ETCD("etcd"),
  /** The output of {@code aws dynamodb scan} or {@code query}, or a full export to S3. */
  DYNAMODB("DynamoDB"),
  /** The output of {@code mongoexport}, in relaxed or canonical Extended JSON. */
  MONGODB("MongoDB");

  private static final Set<String> CONSUL_MEMBERS =
      Set.of("key", "flags", "value", "namespace", "partition");
  private static final Pattern DYNAMODB_PATHS =
      Pattern.compile("(?s)(Items?|Count|LastEvaluatedKey|NextToken|ConsumedCapacity)\\b.*");
  private static final Set<String> DYNAMODB_TYPES = Set.of("S", "N", "B", "BOOL");
  private static final Set<String> MONGODB_TYPES =
      Set.of(
          "$oid",
          "$numberInt",
          "$numberLong",
          "$numberDouble",
          "$numberDecimal",
          "$date",
          "$uuid",
          "$binary");

  private final String title;

  Origin(String title) {
    this.title = title;
  }

  public String title() {
    return title;
  }

  /** Returns the store that evidently wrote the file. */
  public static Optional<Origin> recognize(JsonShape shape) {
    return Stream.of(values()).filter(origin -> origin.wrote(shape)).findFirst();
  }

  private boolean wrote(JsonShape shape) {
    return switch (this) {
      case CONSUL ->
          shape.has("Key", "Flags", "LockIndex")
              || (shape.has("key", "flags", "value")
                  && CONSUL_MEMBERS.containsAll(shape.paths())
                  && shape.base64Values());
      case ETCD ->
          shape.has("header.cluster_id", "header.revision")
              || shape.has("key", "create_revision", "mod_revision");
      case DYNAMODB ->
          shape.has("Items", "ScannedCount")
              || (shape.hasMatch("(Item|Items\\[])\\.[^.]+\\.[SNB]")
                  && shape.paths().stream().allMatch(DYNAMODB_PATHS.asMatchPredicate()));
      case MONGODB -> shape.hasMatch("_id\\.\\$\\w+");
    };
  }

  /**
   * Returns false if reading the file as this store's export could decode text that is not base64.
   */
  public boolean accepts(JsonShape shape) {
    return !hasBase64Values()
        || shape.paths().isEmpty()
        || wrote(shape)
        || (this == CONSUL ? shape.has("key", "flags") : shape.has("kvs"));
  }

  /** Returns true if values are base64, and may be null or omitted when they are empty. */
  public boolean hasBase64Values() {
    return this == CONSUL || this == ETCD;
  }

  /** Returns the member that holds the records, or null if they are at the top level. */
  public @Nullable String records(JsonShape shape) {
    return switch (this) {
      case CONSUL, MONGODB -> null;
      case ETCD -> shape.has("key") ? null : "kvs";
      case DYNAMODB ->
          shape.hasMatch("[^.]+\\.[SNB]") && !wrote(shape)
              ? null
              : shape.has("Item") ? "Item" : "Items";
    };
  }

  /** Completes the user's selection with this store's defaults. */
  public Columns columns(Columns given, JsonShape shape) {
    if (!hasBase64Values()) {
      return this == MONGODB && given.keys().isEmpty()
          ? new Columns(List.of("_id"), given.value(), given.by(), given.assembly())
          : given;
    }
    if (!given.keys().isEmpty() || given.value() != null || !given.assembly().base64().isEmpty()) {
      throw CommandFailed.usage(
          "--from " + this + " selects and decodes keys and values",
          "omit --key, --value and --base64");
    }
    var assembly =
        new RowAssembly(
            RowAssembly.PLAIN.separator(),
            this == ETCD ? Set.of(Component.KEY, Component.VALUE) : Set.of(Component.VALUE));
    return shape.has("Key")
        ? new Columns(List.of("Key"), "Value", given.by(), assembly)
        : new Columns(List.of("key"), "value", given.by(), assembly);
  }

  /** Returns the bytes of a field, without a scalar's type wrapper such as {@code {"S": "a"}}. */
  byte[] unwrap(JsonValue value, String name) throws IOException, InvalidRecordException {
    Set<String> types = this == DYNAMODB ? DYNAMODB_TYPES : MONGODB_TYPES;
    Map<String, JsonValue> wrapper = value.children(types::contains);
    if (wrapper.size() != 1) {
      return value.bytes(name);
    }
    JsonValue content = wrapper.values().iterator().next();
    return wrapper.containsKey("B") || wrapper.containsKey("$binary")
        ? content.children("base64"::equals).getOrDefault("base64", content).fromBase64(name)
        : unwrap(content, name);
  }

  /** Returns the name used on the command line. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}

package io.capstan.internal.sdk.request;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.index.IndexDefinitions;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.Keyspace;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The indexes of a keyspace's specification. They have no ids, and are sorted, so that equality
 * does not depend on the order of their creation.
 */
public record DeclaredIndexes(List<IndexDefinition> byName) {
  public static final DeclaredIndexes NONE = new DeclaredIndexes(List.of());

  public DeclaredIndexes {
    byName =
        byName.stream()
            .map(index -> index.toBuilder().clearId().build())
            .distinct()
            .sorted(Comparator.comparing(IndexDefinition::getName))
            .toList();
  }

  public static DeclaredIndexes of(Keyspace keyspace) {
    return new DeclaredIndexes(keyspace.getIndexes().getIndexesList());
  }

  /** Adds an index. Throws if it is invalid, contradicts another one, or is one too many. */
  public DeclaredIndexes with(String name, List<String> fields) {
    IndexDefinitions.check(name, fields);
    IndexDefinition added = IndexDefinition.newBuilder().setName(name).addAllFields(fields).build();
    if (byName.stream().anyMatch(other -> other.getName().equals(name) && !other.equals(added))) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "index '%s' is given twice, with different fields".formatted(name));
    }
    var all = new DeclaredIndexes(Stream.concat(byName.stream(), Stream.of(added)).toList());
    IndexDefinitions.checkCount(all.byName.size());
    return all;
  }

  public boolean isEmpty() {
    return byName.isEmpty();
  }

  @Override
  public String toString() {
    return byName.stream()
        .map(index -> "index " + index.getName() + " " + index.getFieldsList())
        .collect(Collectors.joining(", "));
  }
}

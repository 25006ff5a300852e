package io.capstan.server.core.index;

import io.capstan.index.FieldExtractor;
import io.capstan.log.v1.IndexHead;
import java.util.List;

/**
 * The in-memory form of a keyspace's indexes in one shard.
 *
 * @param extractors one for each definition, in the same order
 */
public record KeyspaceIndexes(IndexHead head, List<FieldExtractor> extractors) {
  public static final KeyspaceIndexes NONE = of(IndexHead.getDefaultInstance());

  public static KeyspaceIndexes of(IndexHead head) {
    return new KeyspaceIndexes(
        head,
        head.getConfig().getSettings().getIndexesList().stream()
            .map(definition -> FieldExtractor.of(definition.getFieldsList()))
            .toList());
  }

  public boolean isEmpty() {
    return extractors.isEmpty();
  }
}

package io.capstan.server.core;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.WriteOutcome;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The result of applying one batch.
 *
 * @param effects the final effect on each key, in order of first write; empty if not applied
 */
public record BatchApplied(WriteOutcome outcome, Map<ByteString, Effect> effects) {
  public BatchApplied {
    effects = Collections.unmodifiableMap(new LinkedHashMap<>(effects));
  }
}

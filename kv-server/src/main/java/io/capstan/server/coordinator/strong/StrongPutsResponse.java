package io.capstan.server.coordinator.strong;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.PutPacks;
import io.capstan.v1.Error;
import io.capstan.v1.OutcomeHeader;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The response to packed puts in a STRONG keyspace. A put with neither a version nor an error is
 * deferred: this attempt had no effect, and the caller must execute it singly.
 *
 * @param header the header of every put that is not deferred
 * @param versions one per put, which is empty unless the put was written
 * @param errors the errors by position
 */
public record StrongPutsResponse(
    OutcomeHeader header, List<ByteString> versions, Map<Integer, Error> errors) {
  static StrongPutsResponse deferred(int puts) {
    return new StrongPutsResponse(
        OutcomeHeader.getDefaultInstance(), Collections.nCopies(puts, ByteString.EMPTY), Map.of());
  }

  /** Converts a pack's outcome. A put that met a lock is deferred, so that it waits alone. */
  static StrongPutsResponse of(OutcomeHeader header, Command pack, WriteOutcome outcome) {
    if (outcome.getPartsCount() == 0) {
      return new StrongPutsResponse(header, PutPacks.versions(pack, outcome), Map.of());
    }
    List<ByteString> versions = new ArrayList<>();
    Map<Integer, Error> errors = new HashMap<>();
    for (WriteOutcome part : outcome.getPartsList()) {
      if (part.getErrorValue() != 0 && !part.getConflict()) {
        errors.put(versions.size(), StrongWrites.error(part));
      }
      versions.add(part.getErrorValue() == 0 ? part.getVersion() : ByteString.EMPTY);
    }
    return new StrongPutsResponse(header, versions, errors);
  }

  public boolean allWritten() {
    return !versions.contains(ByteString.EMPTY);
  }

  public boolean isDeferred(int position) {
    return versions.get(position).isEmpty() && !errors.containsKey(position);
  }
}

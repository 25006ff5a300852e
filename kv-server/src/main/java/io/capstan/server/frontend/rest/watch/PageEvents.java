package io.capstan.server.frontend.rest.watch;

import com.google.protobuf.ByteString;
import io.capstan.protocol.Feature;
import io.capstan.server.coordinator.gateway.KeyspaceWatch;
import io.capstan.server.coordinator.gateway.KeyspaceWatch.Page;
import io.capstan.server.frontend.rest.call.Backend;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.server.frontend.rest.call.KeyForm;
import io.capstan.server.frontend.rest.call.Scalars;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Change;
import io.capstan.v1.WatchPosition;
import io.capstan.watch.WatchPositions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The conversion of a watch's pages to events. */
record PageEvents(KeyspaceWatch watch, KeyForm keyForm, Backend backend) {
  /** The estimated size of an event, apart from its id, session, keys and values. */
  private static final int EVENT_BYTES = 200;

  /** The estimated size of the fields that only a change feed has. */
  private static final int DETAILS_BYTES = 200;

  /** Returns the estimated size of a page's events. */
  long size(Page page) {
    WatchPosition position = watch.position();
    int tokenBytes =
        WatchPositions.isScanning(position)
            ? 0
            : 2 * position.getSerializedSize() + session().map(String::length).orElse(0);
    int fixed = EVENT_BYTES + tokenBytes + (position.hasFeed() ? DETAILS_BYTES : 0);
    return page.changes().stream().mapToLong(change -> fixed + encodedSize(change)).sum();
  }

  private Optional<String> session() {
    return watch
        .session()
        .filter(token -> backend.state().supports(Feature.HTTP_CLIENT_LIBRARIES))
        .map(token -> Scalars.token(ByteString.copyFrom(token.toBytes())));
  }

  private long encodedSize(Change change) {
    return keyForm.encodedSize(change.getKey())
        + Json.encodedSize(change.getAfter().getValue())
        + Json.encodedSize(change.getBefore().getValue());
  }

  /** Advances the watch past a page, and returns its events. Calls must not overlap. */
  ByteString consume(Page page) {
    boolean wasScanning = WatchPositions.isScanning(watch.position());
    Optional<String> session = session();
    List<ByteString> events = new ArrayList<>();
    for (KeyspaceWatch.Group group : page.consumeGroups()) {
      long revision = group.changes().get(0).getRevision();
      JsonWriter.Fields origin =
          group.next().hasFeed() || watch.isEventual()
              ? json -> {}
              : json -> json.field("shard", page.shard()).field("revision", revision);
      events.add(Events.change(group.next(), origin, keyForm, group.changes(), session));
    }
    if (wasScanning && !WatchPositions.isScanning(watch.position())) {
      events.add(Events.marker("scanned", watch.position()));
    }
    return ByteString.copyFrom(events);
  }
}

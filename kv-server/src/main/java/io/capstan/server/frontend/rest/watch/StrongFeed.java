package io.capstan.server.frontend.rest.watch;

import com.google.protobuf.ByteString;
import io.capstan.server.coordinator.gateway.KeyspaceWatch;
import io.capstan.server.frontend.rest.call.KeyForm;
import io.capstan.util.JsonWriter;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.WatchPosition;
import io.capstan.watch.WatchPositions;
import java.util.ArrayList;
import java.util.List;

/** The events of a keyspace with history or a change feed. */
record StrongFeed(KeyspaceWatch watch, KeyForm keyForm) implements ChangeFeed {
  /** The estimated size of the fields that only a change feed has. */
  private static final int DETAILS_BYTES = 200;

  @Override
  public List<Source> newSources() {
    return watch.newParts().stream()
        .<Source>map(part -> maxBytes -> part.read(maxBytes).thenApply(page -> page(part, page)))
        .toList();
  }

  @Override
  public WatchPosition position() {
    return watch.position();
  }

  @Override
  public void close() {
    watch.close();
  }

  private Page page(KeyspaceWatch.Part part, ChangesResult page) {
    WatchPosition position = position();
    int idBytes = WatchPositions.isScanning(position) ? 0 : 2 * position.getSerializedSize();
    return new Page(
        page.getChangesList(),
        page.getWithheld(),
        idBytes + (page.hasFeed() ? DETAILS_BYTES : 0),
        () -> consume(part, page));
  }

  private ByteString consume(KeyspaceWatch.Part part, ChangesResult page) {
    boolean wasScanning = WatchPositions.isScanning(position());
    List<ByteString> events = new ArrayList<>();
    for (KeyspaceWatch.Group group : part.consumeGroups(page)) {
      long revision = group.changes().get(0).getRevision();
      JsonWriter.Fields origin =
          page.hasFeed()
              ? json -> {}
              : json -> json.field("shard", part.shard()).field("revision", revision);
      events.add(Events.change(group.next(), origin, keyForm, group.changes()));
    }
    if (wasScanning && !WatchPositions.isScanning(position())) {
      events.add(Events.marker("scanned", position()));
    }
    return ByteString.copyFrom(events);
  }
}

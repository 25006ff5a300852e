package io.capstan.server.frontend.rest;

import io.capstan.server.testing.TestNode;
import io.capstan.v1.Change;
import io.capstan.v1.WatchRequest;
import io.capstan.v1.WatchResponse;
import io.grpc.Context;
import java.util.Iterator;
import java.util.List;

/** An open call of {@code KeyValue.Watch}, whose first response has arrived. */
final class GrpcWatch implements AutoCloseable {
  private final Context.CancellableContext call = Context.current().withCancellation();
  private final Iterator<WatchResponse> responses;
  private String bookmark;

  GrpcWatch(TestNode node, WatchRequest.Builder request) {
    Context previous = call.attach();
    try {
      responses = node.data().watch(request.build());
    } finally {
      call.detach(previous);
    }
    bookmark = responses.next().getBookmark();
  }

  /** Returns the changes of the next response that has any. */
  List<Change> next() {
    WatchResponse response = responses.next();
    bookmark = response.getBookmark();
    return response.getChangesCount() == 0 ? next() : response.getChangesList();
  }

  List<String> nextKeys() {
    return next().stream().map(change -> change.getKey().toStringUtf8()).toList();
  }

  String bookmark() {
    return bookmark;
  }

  @Override
  public void close() {
    call.close();
  }
}

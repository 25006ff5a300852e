package io.capstan.jepsen.store;

import io.capstan.jepsen.workload.Reply;
import io.capstan.jepsen.workload.Request;

/** One logical process's client: one session, at most one request in flight. Not thread-safe. */
public interface StoreClient extends AutoCloseable {
  /**
   * Sends a request and blocks for the reply, up to the client's timeout. If the request names a
   * different node than the previous one, the session moves to that node.
   */
  Reply call(Request request);

  @Override
  void close();
}

package io.capstan.internal.sdk.combine;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.Receipt;
import io.capstan.client.Session;
import java.util.List;
import java.util.concurrent.Executor;

/** The context of a call whose requests other calls of the client may share. */
public interface Participant {
  /** Returns the keyspace, with the call's session and options. */
  AsyncKeyspace keyspace();

  /** Returns the session that a shared request must advance. */
  Session session();

  /** Returns the queues of the call's client. */
  RowQueues queues();

  /** Returns the executor for the call's application code. */
  Executor callbacks();

  boolean wantsReceipts();

  /** Raises the floors of the call's session to those of the session that sent a request. */
  void observe(Session sender);

  /** Forwards the receipts of a response that served the call. Any thread may call this. */
  void notifyListener(List<Receipt> receipts);
}

package io.capstan.server.strong.request;

import io.capstan.peer.v1.TermCheckRequest;
import io.capstan.peer.v1.TermCheckResponse;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Futures;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A decorator that coalesces the term checks started by one task into one request per node. The
 * shared request is sent after each of its rounds began, which is all that reads.md R1 requires.
 * Thread-safe; never blocks.
 */
public final class SharedTermChecks implements PeerTerms {
  private final PeerTerms peers;
  private final Runnable flush = this::sendAll;

  // Keyed by node id. Guarded by this.
  private Map<String, List<Check>> waiting = new HashMap<>();

  private record Check(TermCheckRequest request, CompletableFuture<TermCheckResponse> answer) {}

  public SharedTermChecks(PeerTerms peers) {
    this.peers = peers;
  }

  @Override
  public CompletionStage<TermCheckResponse> termCheck(String nodeId, TermCheckRequest request) {
    Check check = new Check(request, new CompletableFuture<>());
    synchronized (this) {
      waiting.computeIfAbsent(nodeId, node -> new ArrayList<>()).add(check);
    }
    Flushes.soon(flush);
    return check.answer();
  }

  private void sendAll() {
    Map<String, List<Check>> taken;
    synchronized (this) {
      taken = waiting;
      waiting = new HashMap<>();
    }
    taken.forEach(this::send);
  }

  private void send(String nodeId, List<Check> checks) {
    TermCheckRequest combined = checks.size() == 1 ? checks.get(0).request() : combine(checks);
    try {
      Futures.onCompletion(
          peers.termCheck(nodeId, combined),
          (answer, failure) -> completeAll(checks, combined, answer, failure));
    } catch (RuntimeException e) {
      checks.forEach(check -> check.answer().completeExceptionally(e));
    }
  }

  private static TermCheckRequest combine(List<Check> checks) {
    Set<Long> groups = new LinkedHashSet<>();
    checks.forEach(check -> groups.addAll(check.request().getGroupsList()));
    return checks.get(0).request().toBuilder().clearGroups().addAllGroups(groups).build();
  }

  /** Completes the checks in one series, so that their rounds continue in one task. */
  private static void completeAll(
      List<Check> checks,
      TermCheckRequest sent,
      @Nullable TermCheckResponse answer,
      @Nullable Throwable failure) {
    Flushes.after(() -> checks.forEach(check -> completeCheck(check, sent, answer, failure)));
  }

  /** Completes a check with its own nonce, but only if the response matches the shared request. */
  private static void completeCheck(
      Check check,
      TermCheckRequest sent,
      @Nullable TermCheckResponse answer,
      @Nullable Throwable failure) {
    if (answer != null && answer.getNonce() == sent.getNonce()) {
      check.answer().complete(answer.toBuilder().setNonce(check.request().getNonce()).build());
    } else {
      check
          .answer()
          .completeExceptionally(
              failure == null
                  ? new IllegalStateException("the response's nonce does not match the request")
                  : failure);
    }
  }
}

package io.capstan.server.strong.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.peer.v1.TermCheckRequest;
import io.capstan.peer.v1.TermCheckResponse;
import io.capstan.runtime.Flushes;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class SharedTermChecksTest {
  private final List<TermCheckRequest> sent = new ArrayList<>();
  private final CompletableFuture<TermCheckResponse> answer = new CompletableFuture<>();
  private final List<CompletableFuture<TermCheckResponse>> checks = new ArrayList<>();
  private final PeerTerms peers =
      new SharedTermChecks((node, request) -> {
        sent.add(request);
        return answer;
      });

  @Test
  void theChecksOfOneTaskShareARequestAndKeepTheirNonces() {
    Flushes.after(() -> List.of(1, 2).forEach(this::check));
    assertEquals(
        List.of(List.of(1L, 2L)), sent.stream().map(TermCheckRequest::getGroupsList).toList());
    answer.complete(TermCheckResponse.newBuilder().setNonce(sent.get(0).getNonce()).build());
    assertEquals(List.of(101L, 102L), checks.stream().map(each -> each.join().getNonce()).toList());
  }

  @Test
  void aLaterCheckNeverJoinsARequestInFlight() {
    check(1);
    check(2);
    assertEquals(2, sent.size());
  }

  @Test
  void aResponseWithTheWrongNonceFailsAllChecks() {
    Flushes.after(() -> List.of(1, 2).forEach(this::check));
    answer.complete(TermCheckResponse.newBuilder().setNonce(7).build());
    assertTrue(checks.stream().allMatch(CompletableFuture::isCompletedExceptionally));
  }

  private void check(int group) {
    var request = TermCheckRequest.newBuilder().setNonce(100L + group).addGroups(group).build();
    checks.add(peers.termCheck("n2", request).toCompletableFuture());
  }
}

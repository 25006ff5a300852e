package io.capstan.server.strong.raft.inbound;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GroupInboxTest {
  @ParameterizedTest
  @CsvSource({"100, 256", "500000, 64", "5000000, 64"})
  void aBlockedReplicaHoldsFewerLargeRequests(int bytes, int held) {
    GroupInbox inbox = GroupInbox.on(Runnable::run);
    for (int stall = 0; stall < 2; stall++) {
      List<Runnable> waiting = new ArrayList<>();
      for (int i = 0; i < 300; i++) {
        var unused = inbox.submit(waiting::add, bytes, CompletableFuture::new);
      }
      assertEquals(held, waiting.size());
      waiting.forEach(Runnable::run);
    }
  }
}

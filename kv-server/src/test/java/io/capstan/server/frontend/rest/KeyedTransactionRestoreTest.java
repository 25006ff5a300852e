package io.capstan.server.frontend.rest;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Poll;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.Mode;
import io.capstan.v1.ReplaceKeyspaceRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class KeyedTransactionRestoreTest {
  private static final int PAYMENTS = 12;

  @Test
  void aKeyLastsAsLongAsAnyKeyspaceThatItsTransactionWrote(@TempDir Path directory)
      throws IOException {
    try (TestNode node = new TestNode(directory)) {
      node.start("--http-api=true");
      create(node, "flags", false);
      create(node, "ledger", true);
      ApiClient api = ApiClient.of(node);
      pay(api);

      split(node);
      replace(node, "flags");
      replace(node, "strong");
      pay(api);
      api.get("ledger/keys/total?level=strong").expect(200, String.valueOf(PAYMENTS));
      api.get("strong/keys/total?level=strong").expect(404);

      replace(node, "ledger");
      pay(api);
      api.get("strong/keys/total?level=strong").expect(200, String.valueOf(PAYMENTS));
    }
  }

  private static void pay(ApiClient api) {
    for (int i = 0; i < PAYMENTS; i++) {
      String steps =
          """
          {'op':'check','keyspace':'flags','key':'frozen/%d','if_exists':false},
          {'op':'increment','key':'total'},{'op':'increment','keyspace':'ledger','key':'total'}
          """
              .formatted(i);
      api.transact("strong", steps, "Idempotency-Key", "payment-" + i).expect(200);
    }
  }

  private static int create(TestNode node, String name, boolean pinned) {
    var request =
        CreateKeyspaceRequest.newBuilder()
            .setName(name)
            .setMode(Mode.MODE_STRONG)
            .setPinned(pinned);
    return node.admin().createKeyspace(request.build()).getKeyspace().getIncarnation();
  }

  private static void replace(TestNode node, String name) {
    var request =
        ReplaceKeyspaceRequest.newBuilder()
            .setName(name)
            .setReplacement(create(node, "restored", false));
    var unused = node.admin().replaceKeyspace(request.build());
  }

  private static void split(TestNode node) {
    var admin = node.admin();
    var unused =
        admin.changeShards(
            ChangeShardsRequest.newBuilder()
                .setSplit(ChangeShardsRequest.Split.getDefaultInstance())
                .build());
    assertTrue(
        Poll.system()
            .until(
                Duration.ofMinutes(1),
                () ->
                    admin.getCluster(GetClusterRequest.getDefaultInstance()).getMigrationsCount()
                        == 0));
  }
}

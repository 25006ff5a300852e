package io.capstan.server.frontend.rest;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.testing.TestNode;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class RegionalRoutesTest {
  @Test
  void aRequestNamesItsRegionInAParameterOrAHeader(@TempDir Path directory) throws Exception {
    try (TestNode node = new TestNode(directory)) {
      node.start("--http-api=true", "--region=eu");
      ApiClient api = ApiClient.of(node);
      api.ensure("hits", "{'mode':'eventual','siblings':true,'write_quorum':'local_majority'}")
          .expect(201, "local-majority");
      api.post("hits/counters/k?by=7", "Capstan-Region", "eu").expect(200);
      api.get("hits/counters/k?quorum=each-majority").expect(200, "7");
      api.put("strong/keys/k", "v", "Capstan-Region", "eu").expect(200);

      String local = "eventual/keys/k?quorum=local-majority";
      try (var watch = api.watch("eventual/watch?region=eu")) {
        watch.next("ready");
        String receipt =
            api.put(local + "&region=eu", "v", "Capstan-Region", "us")
                .expect(200)
                .header("Capstan-Receipt");
        assertTrue(receipt.contains("\"served_in\":\"eu\",\"regions\":[\"eu\"]"), receipt);
        watch.next("change");
      }
      api.get("eventual/keys?quorum=local-majority&region=eu").expect(200);
      api.get(local).expect(400, "region");
      api.get(local, "Capstan-Region", "ue").expect(400, "no region 'ue'");
    }
  }
}

package io.capstan.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.util.Sha256;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class IndexPlanTest {
  @Test
  void theLiveIndexesComeFirstAndPrevail() {
    IndexPlan plan = plan(keyspace("a/old", "b/old"), 11, keyspace("c/new", "a/new"));
    assertEquals(List.of("c/new", "a/new", "b/old"), texts(plan));
    assertEquals(
        List.of("index a (/old), because the keyspace keeps its index of that name"),
        plan.leftOut());
    assertEquals(List.of(), plan(keyspace("a/x"), 11, keyspace("a/x")).leftOut());
  }

  @Test
  void everyIndexThatCannotBeRestoredIsNamed() {
    Keyspace full = keyspace("b/x", "c/x", "d/x", "e/x", "f/x", "g/x", "h/x", "i/x");
    assertLeftOut("no room", plan(keyspace("a/x"), 11, full));
    assertLeftOut("upgrade", plan(keyspace("a/x"), 10, keyspace()));
    Keyspace eventual = keyspace().toBuilder().setMode(Mode.MODE_EVENTUAL).build();
    assertLeftOut("cannot have indexes", plan(eventual, 11, keyspace("a/x")));
  }

  @Test
  void indexesThatRelease4WroteAsNumbersAreReportedAsLeftOut() throws IOException {
    String text =
        """
        format: 1
        cluster {
          keyspaces {
            48: {
              1: 2
              2: {
                1: "by-status"
              }
            }
          }
          keyspaces {
            48: {
              1: 3
            }
          }
        }
        """;
    String file = text + "# sha256 " + Sha256.hex(text.getBytes(UTF_8));
    GetClusterResponse cluster = Manifests.parse(file.getBytes(UTF_8)).getCluster();
    assertTrue(plan(cluster.getKeyspaces(0), 11, keyspace()).leftOut().get(0).contains("too old"));
    assertEquals(List.of(), plan(cluster.getKeyspaces(1), 11, keyspace()).leftOut());
  }

  private static void assertLeftOut(String reason, IndexPlan plan) {
    assertFalse(texts(plan).contains("a/x"));
    assertEquals(1, plan.leftOut().size());
    assertTrue(plan.leftOut().get(0).matches("index a .*" + reason + ".*"), plan::toString);
  }

  private static IndexPlan plan(Keyspace source, int format, Keyspace live) {
    var cluster = GetClusterResponse.newBuilder().setFormat(format).addKeyspaces(live);
    return IndexPlan.of(source, "orders", cluster.build());
  }

  private static List<String> texts(IndexPlan plan) {
    return plan.indexes().stream().map(each -> each.getName() + each.getFields(0)).toList();
  }

  /** Returns a keyspace with indexes, each given as a one-letter name and a field. */
  private static Keyspace keyspace(String... indexes) {
    var keyspace = Keyspace.newBuilder().setName("orders").setMode(Mode.MODE_STRONG);
    for (String index : indexes) {
      keyspace
          .getIndexesBuilder()
          .addIndexesBuilder()
          .setName(index.substring(0, 1))
          .addFields(index.substring(1));
    }
    return keyspace.build();
  }
}

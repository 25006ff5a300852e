package io.capstan.jepsen.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.jepsen.analyze.Shell;
import io.capstan.jepsen.cluster.LoopbackNetwork;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ReleaseClasses;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.IndexStatus;
import io.capstan.v1.IndexValue;
import io.capstan.v1.Mode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;

/** An index on the data of release 4, whose client and {@code kv} keep using the keyspace. */
@Tag("slow")
@Tag("compatibility")
@Timeout(900)
@EnabledOnOs(value = OS.LINUX, disabledReason = "builds releases with GNU tools")
class Release4WithIndexesIT {
  private static final String KEYSPACE = OrderWriter.KEYSPACE;
  private static final IndexDefinition INDEX =
      IndexDefinition.newBuilder().setName("by-status").addFields("/status").build();

  @RegisterExtension final Lab lab = new Lab();

  private ProcessCluster cluster;
  private CapstanClient client;
  private Function<String, Map<String, String>> earlierClient;

  @BeforeEach
  @SuppressWarnings("unchecked") // the class comes from another loader
  void startRelease4() throws Exception {
    Path lib = Releases.lib(Releases.FOURTH);
    cluster =
        lab.closing(
            new ProcessCluster(
                lab.directory(Lab.CLUSTER),
                Lab.CLUSTER,
                3,
                ServerJvm.of(lib + "/*"),
                Map.of("strong-shards", "3"),
                lab.closing(new LoopbackNetwork())));
    cluster.start();
    Lab.createKeyspace(cluster, KEYSPACE, Mode.MODE_STRONG);
    client = lab.client(cluster.addresses());
    earlierClient =
        ReleaseClasses.link(lib, OrderWriter.class, Function.class)
            .getConstructor(List.class)
            .newInstance(cluster.addresses());
  }

  @Test
  void queriesFindWhatRelease4WritesBeforeAndAfterTheUpgrade() throws Exception {
    assertEquals(7, earlierClient.apply("a").size());
    for (String node : List.of("n1", "n2", "n3")) {
      assertRefused();
      cluster.node(node).stop();
      cluster.add(cluster.node(node).plan(), ServerJvm.ofThisProcess()).start();
      cluster.awaitReady();
    }
    assertRefused();
    Shell kv = new Shell();
    assertEquals(0, kv.run("admin", "upgrade", "--finish", server(), "--timeout=1m"), kv::err);

    IndexStatus built =
        Lab.get(client.admin().provideIndexes(KEYSPACE, List.of(INDEX), Lab.TIMEOUT)).get(0);
    assertEquals(List.of(6L, 1L), List.of(built.getIndexedRows(), built.getSkippedRows()));
    assertEquals(List.of("a0", "a1", "a2"), keysWith("open"));

    Map<String, String> scanned = earlierClient.apply("b");
    assertEquals(14, scanned.size(), scanned::toString);
    earlierKv("put", "a0", OrderWriter.DONE);
    earlierKv("delete", "b5");
    assertTrue(earlierKv("get", "b0").contains(OrderWriter.OPEN));
    assertTrue(earlierKv("scan", "a0").contains("done"));
    assertEquals(List.of("a1", "a2", "b0", "b1", "b2"), keysWith("open"));
    assertEquals(List.of("a0", "a3", "a4", "a5", "b3", "b4"), keysWith("done"));
    Lab.awaitAgreement(client);
  }

  /** Asserts that no node creates an index or answers a query. */
  private void assertRefused() {
    for (String address : cluster.addresses()) {
      try (CapstanClient other = Lab.clientBuilder().seeds(List.of(address)).build()) {
        CapstanException creation =
            Lab.failure(other.admin().provideIndexes(KEYSPACE, List.of(INDEX), Lab.TIMEOUT));
        assertEquals(Failure.VERSION_UNSUPPORTED, creation.failure(), creation::toString);
        CapstanException query =
            Lab.failure(other.keyspaceAsync(KEYSPACE).query(query("open"), 0, null).nextPage());
        assertEquals(Failure.VERSION_UNSUPPORTED, query.failure(), query::toString);
      }
    }
  }

  private List<String> keysWith(String status) {
    List<String> keys = new ArrayList<>();
    client
        .keyspace(KEYSPACE)
        .with(RequestOptions.DEFAULT.withLevel(Level.STRONG))
        .query(query(status))
        .forEachRemaining(row -> keys.add(new String(row.key(), UTF_8)));
    return keys;
  }

  private static IndexQuery query(String status) {
    return IndexQuery.newBuilder()
        .setIndex(INDEX.getName())
        .addEqual(IndexValue.newBuilder().setText(status))
        .build();
  }

  private String earlierKv(String... words) throws Exception {
    List<String> line = new ArrayList<>(List.of(words));
    line.addAll(List.of("--keyspace=" + KEYSPACE, server(), "--session=none", "--timeout=30s"));
    cluster.kv("n1", line, ServerJvm.of(Releases.lib(Releases.FOURTH) + "/*"));
    return Files.readString(cluster.node("n1").plan().directory().resolve("kv.log"));
  }

  private String server() {
    return "--server=" + cluster.addresses().get(0);
  }
}

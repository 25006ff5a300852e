package io.capstan.jepsen.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.merge.AsyncCounters;
import io.capstan.jepsen.analyze.Shell;
import io.capstan.jepsen.cluster.ProcessCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The client of release 2 and this build's client, on the CRDTs that release 2 stored. */
@Tag("slow")
@Tag("compatibility")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@EnabledOnOs(value = OS.LINUX, disabledReason = "builds releases with GNU tools")
class Release2ClientIT {
  private static final String KEYSPACE = "carts";

  @RegisterExtension final Lab lab = new Lab();

  @Test
  void bothClientsShareCrdtsBeforeAndAfterTheUpgradeIsFinished() throws Exception {
    Path lib = Releases.lib(Releases.SECOND);
    ProcessCluster cluster = StoredRelease2.CLUSTER.unpack(lab);
    List.copyOf(cluster.nodes()).forEach(node -> cluster.add(Folding.soon(node.plan())));
    cluster.start();
    Crdts old = lab.closing(ClientCrdts.ofRelease(lib, cluster.addresses(), KEYSPACE));
    Crdts current = lab.closing(new ClientCrdts(cluster.addresses(), KEYSPACE));
    eachUpdatesWhatTheOtherWrote(old, current, "mixed");
    eachUpdatesWhatTheOtherWrote(current, old, "mixed");

    Shell kv = new Shell();
    String server = cluster.addresses().get(0);
    assertEquals(
        0, kv.run("admin", "upgrade", "--finish", "--server", server, "--timeout", "1m"), kv::err);
    Crdts upgraded = lab.closing(new ClientCrdts(cluster.addresses(), KEYSPACE));
    CapstanClient client = lab.client(cluster.addresses());

    storedDataIsUpdated(upgraded, old);
    for (Crdts other : List.of(upgraded, current)) {
      eachUpdatesWhatTheOtherWrote(old, other, "mixed");
      eachUpdatesWhatTheOtherWrote(other, old, "mixed");
    }
    countersSurviveFoldingAndDeletion(old, upgraded, client.keyspaceAsync(KEYSPACE));
    Lab.awaitAgreement(client);
  }

  private static void storedDataIsUpdated(Crdts writer, Crdts old) {
    assertEquals(Set.of("milkbread"), writer.siblings("ann"));
    writer.replaceSiblings("ann", "eggs");
    assertTrue(writer.removeElement("tags", "a"));
    writer.addElement("tags", "d");
    writer.putField("profile", "city", "Bern");
    writer.add("hits", 8);
    writer.addOnce("hits", 2, "request-1");

    for (Crdts reader : List.of(writer, old)) {
      assertEquals(Set.of("eggs"), reader.siblings("ann"));
      assertEquals(Set.of("c", "d"), reader.elements("tags"));
      assertEquals(Map.of("city", "Bern"), reader.fields("profile"));
      assertEquals(50, reader.count("hits"));
    }
  }

  private static void eachUpdatesWhatTheOtherWrote(Crdts first, Crdts second, String key) {
    first.replaceSiblings(key, "replaced");
    second.replaceSiblings(key, "second");
    first.addSibling(key, "concurrent");

    first.addElement(key, "removed");
    first.addElement(key, "both");
    second.addElement(key, "both");
    assertTrue(second.removeElement(key, "removed"));

    first.putField(key, "field", "first");
    first.putField(key, "removed", "first");
    second.putField(key, "field", "second");
    assertTrue(second.removeField(key, "removed"));

    long before = first.count(key);
    first.add(key, 1);
    second.add(key, 10);
    first.addOnce(key, 100, "request-at-" + before);
    second.addOnce(key, 100, "request-at-" + before);

    for (Crdts reader : List.of(first, second)) {
      assertEquals(Set.of("second", "concurrent"), reader.siblings(key));
      assertEquals(Set.of("both"), reader.elements(key));
      assertEquals(Map.of("field", "second"), reader.fields(key));
      assertEquals(before + 111, reader.count(key));
    }
  }

  private static void countersSurviveFoldingAndDeletion(
      Crdts old, Crdts current, AsyncKeyspace rows) {
    old.add("hits", 50);
    old.addOnce("hits", 1000, "request-2");
    Folding.await(rows, "hits", "request-2");
    old.addOnce("hits", 1000, "request-2");
    old.addOnce("hits", 2, "request-1");
    old.add("hits", 1);
    assertEquals(List.of(1101L, 1101L), List.of(old.count("hits"), current.count("hits")));

    Lab.get(new AsyncCounters(rows).delete("hits".getBytes(UTF_8)));
    current.add("hits", 1);
    assertEquals(List.of(1L, 1L), List.of(old.count("hits"), current.count("hits")));
  }
}

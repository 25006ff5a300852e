package io.capstan.client.shell.bulk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.FakeCluster;
import io.capstan.client.shell.CapturedTerminal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the manual's commands for the exports of other stores. */
final class OtherStoresTest {
  private static final Path MANUAL = Path.of("../docs/cli/load.md");
  private static final String CONSUL = "{'key':'shop/mode','flags':0,'value':'bGl2ZQ=='}";
  private static final String ETCD = "{'header':{'cluster_id':14841639068965178418,'revision':5}";
  private static final String KV =
      "{'key':'L2E=','create_revision':2,'mod_revision':2,'value':'MjA='}";
  private static final String ITEM = "{'customer':{'S':'ann'},'order':{'N':'1.50'}}";
  private static final String BINARY_ITEM = "{'order':{'B':'eC95'},'customer':{'S':'ann'}}";
  private static final String PAGE =
      "{'Items':[" + ITEM + "],'Count':1,'ScannedCount':1,'LastEvaluatedKey':" + ITEM + "}\n";
  private static final String DOCUMENT = "{'_id':{'$oid':'65a1f0'},'n':9007199254740993}";

  @TempDir private Path directory;

  /** A file with single quotes for double ones, its warning or "", and its rows. */
  record Export(String store, String text, String warning, Map<String, String> rows) {}

  private static Stream<Export> exports() {
    Map<String, String> items = Map.of("ann/1.50", ITEM, "ann/x/y", BINARY_ITEM);
    Map<String, String> documents =
        Map.of(
            "65a1f0",
            DOCUMENT,
            "ann",
            "{'_id':'ann'}",
            "7",
            "{'_id':7}",
            "8",
            "{'_id':{'$numberLong':'8'}}",
            "ab",
            "{'_id':{'$binary':{'base64':'YWI=','subType':'00'}}}",
            "{'a':'é b'}",
            "{\n\t'_id': {\n\t\t'a': 'é b'\n\t}\n}");
    List<String> sorted = documents.values().stream().sorted().toList();
    return Stream.of(
        new Export(
            "consul",
            "[\n\t{'key':'shop/','flags':0,'value':''},{'key':'n','flags':0,'value':null},"
                + CONSUL
                + "\n]",
            "",
            Map.of("shop/", "", "n", "", "shop/mode", "live")),
        new Export(
            "consul",
            "[{'LockIndex':0,'Key':'a','Flags':42,'Value':'MjA='}]",
            "1 of the keys had Consul flags",
            Map.of("a", "20")),
        new Export("consul", "[]", "no records", Map.of()),
        new Export(
            "etcd",
            ETCD + ",'kvs':[" + KV + ",{'key':'L2I='}],'count':2}",
            "",
            Map.of("/a", "20", "/b", "")),
        new Export("etcd", ETCD + "}", "no records", Map.of()),
        new Export(
            "etcd", ETCD + ",'kvs':[" + KV + "],'more':true}", "partial", Map.of("/a", "20")),
        new Export(
            "etcd",
            ETCD + ",'kvs':[{'key':'L2I=','value':'MjA=','lease':77}]}",
            "1 of the keys had a lease",
            Map.of("/b", "20")),
        new Export("etcd", ETCD + ",'kvs':[{'key':'L2I='}]}", "--keys-only", Map.of("/b", "")),
        new Export("dynamodb", PAGE, "partial", Map.of("ann/1.50", ITEM)),
        new Export(
            "dynamodb",
            PAGE + "{'Items':[" + BINARY_ITEM + "],'ConsumedCapacity':null}",
            "",
            items),
        new Export("dynamodb", "{'Item':" + ITEM + "}\n{'Item':" + BINARY_ITEM + "}\n", "", items),
        new Export("mongodb", String.join("\n", sorted), "", documents),
        new Export("mongodb", "[" + String.join(",", sorted) + "]", "", documents));
  }

  @ParameterizedTest
  @MethodSource("exports")
  void theCommandInTheManualLoadsTheExport(Export export) throws IOException {
    List<String> commands =
        Files.readAllLines(MANUAL).stream()
            .map(String::strip)
            .filter(
                line -> line.startsWith("kv load ") && line.contains("--from " + export.store()))
            .toList();
    assertEquals(1, commands.size());
    try (var cluster = FakeCluster.overTcp(1)) {
      String target = " -k k --server " + cluster.address("n1");
      CapturedTerminal terminal = run(0, commands.get(0) + target, export.text());
      export.rows().forEach((key, value) -> assertEquals(json(value), cluster.row(json(key)), key));
      assertTrue(terminal.out().startsWith(export.rows().size() + " rows loaded, 0 records"));
      assertEquals(
          export.warning().isEmpty() ? 1 : 2, terminal.err().lines().count(), terminal.err());
      assertTrue(terminal.err().contains(export.warning()), terminal.err());
    }
  }

  @Test
  void anExportWithOtherOptionsIsAnsweredWithItsCommand() throws IOException {
    String range = ETCD + ",'kvs':[" + KV + "],'count':1}";
    assertAdvises("consul", 0, "a.jsonl --key key --value value", CONSUL, "shop/mode = bGl2ZQ==");
    assertAdvises("consul", 0, "a.json --key key --value value", "[" + CONSUL + "]", "base64");
    assertAdvises("consul", 3, "a.jsonl --key key", "[" + CONSUL + "]", "no row");
    assertAdvises("consul", 2, "a.json", CONSUL, "--key is missing");
    assertAdvises("etcd", 2, "a.json --key key", range, "no row");
    assertAdvises("etcd", 2, "a.json --from consul", range, "like an export of Consul");
    assertAdvises("etcd", 0, "a.jsonl --key count", range, "as one row");
    assertAdvises(
        "etcd", 0, "a.jsonl --key key --value value --base64 value", KV, "keys are base64");
    assertAdvises("dynamodb", 2, "a.json --from dynamodb", PAGE, "SORT_KEY");
    assertAdvises("dynamodb", 0, "a.json --records Items --key customer", PAGE, "JSON object");
    assertAdvises("mongodb", 0, "a.jsonl --key _id", DOCUMENT, "JSON object");
    assertAdvises("mongodb", 3, "a.json --key _id.$oid", DOCUMENT + "{'_id':1}", "reject some");
  }

  private void assertAdvises(String store, int exit, String arguments, String text, String message)
      throws IOException {
    String said = run(exit, "kv load " + arguments + " -k shop --dry-run", text).err();
    assertTrue(said.contains(message) && said.contains(" -k shop --dry-run --from " + store), said);
  }

  private CapturedTerminal run(int exit, String command, String text) throws IOException {
    String[] words = command.substring("kv ".length()).split(" ", -1);
    words[1] = Files.writeString(directory.resolve(words[1]), json(text)).toString();
    CapturedTerminal terminal = CapturedTerminal.piped();
    assertEquals(exit, terminal.kv(words), terminal::err);
    return terminal;
  }

  private static String json(String text) {
    return text.replace('\'', '"');
  }
}

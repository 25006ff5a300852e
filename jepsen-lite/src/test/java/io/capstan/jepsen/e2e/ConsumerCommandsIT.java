package io.capstan.jepsen.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.Feed;
import io.capstan.client.consumer.ConsumerStore;
import io.capstan.client.consumer.StartPosition;
import io.capstan.client.shell.Kv;
import io.capstan.client.shell.Output;
import io.capstan.client.shell.Terminal;
import io.capstan.consumer.Assignment;
import io.capstan.consumer.ConsumerId;
import io.capstan.consumer.FailedChange;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.Change;
import io.capstan.v1.ReadChanges;
import io.capstan.watch.FeedBookmarks;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests {@code kv consumer} on real processes. */
@Tag("slow")
@Tag("feed")
class ConsumerCommandsIT {
  @RegisterExtension final Lab lab = new Lab();

  private String server = "";

  @Test
  @Timeout(300)
  void aConsumerIsListedWithItsLagResetAfterAGapAndDeleted() {
    server = lab.cluster(1, Map.of()).addresses().get(0);
    expect(0, "consumer list", "LAG\\s*$");
    expect(0, "keyspace create orders --feed 1h", "");
    expect(0, "keyspace create capstan-consumers --hash-tags", "");
    var store = new ConsumerStore(lab.client(List.of(server)), ConsumerStore.DEFAULT_KEYSPACE);
    var mailer = new ConsumerId("orders", "mailer");
    store.create(mailer, KeyRanges.ALL, StartPosition.NOW);
    expect(0, "consumer list", "orders +mailer +stopped +0 +0.0 s");
    store.heartbeat(mailer, "a", Duration.ofHours(1));
    expect(0, "put k v -k orders", "");
    expect(0, "consumer list --json", "\"state\":\"running\",\"instances\":1,\"lag_millis\":[1-9]");

    expect(0, "keyspace alter orders --feed off", "");
    expect(0, "keyspace alter orders --feed 1h", "");
    expect(
        0, "consumer list --json", "needs-reset.*turned off.*kv consumer reset mailer -k orders");
    expect(0, "doctor", "consumers +warn +Consumer mailer of keyspace orders cannot continue");
    expect(2, "consumer reset mailer -k orders --to scan", "--yes");
    expect(2, "consumer reset a}b -k orders --to scan --yes", "letters");
    expect(3, "consumer reset other -k orders --to scan --yes", "there is no consumer");
    expect(0, "consumer reset mailer -k orders --to scan --yes", "reset");
    expect(0, "consumer list", "scanning");

    expect(0, "put {orders/mailer} garbage -k capstan-consumers", "");
    expect(0, "consumer list --json", "unknown.*overwritten");
    expect(0, "consumer delete mailer -k orders --yes --json", "\"deleted\":\"mailer\"");
    expect(0, "consumer list --json", "^$");
  }

  @Test
  @Timeout(300)
  void aFailingChangeIsListedAndSkippedOnce() {
    server = lab.cluster(1, Map.of()).addresses().get(0);
    expect(0, "keyspace create orders --feed 1h", "");
    expect(0, "keyspace create bookmarks --hash-tags", "");
    CapstanClient client = lab.client(List.of(server));
    var store = new ConsumerStore(client, "bookmarks");
    var mailer = new ConsumerId("orders", "mailer");
    String skip = "consumer skip mailer -k orders --stored-in bookmarks";
    String list = "consumer list --stored-in bookmarks";
    expect(3, skip + " --yes", "there is no consumer");
    store.create(mailer, KeyRanges.ALL, StartPosition.NOW);
    store.heartbeat(mailer, "a", Duration.ofHours(1));
    expect(3, skip + " --yes", "no failing change");

    expect(0, "put o\u001b1 v -k orders", "");
    String change = failAtTheFirstChange(client, store, mailer);
    String command = skip + " --change " + change + " --yes";
    String suggested = "kv " + command.replace("skip ", "skip --server \\S+ ");
    expect(0, list, "(?s)mailer +failing.*of key o\\\\u001b1\n  no\\\\nluck\n.*" + suggested);
    expect(0, list + " --json", "failing.*\"change\":\"" + change + "\",\"key\":\"o.*luck");
    expect(2, skip + " --yes", suggested);
    expect(2, skip + " --change " + change, "--yes");
    expect(3, skip + " --change 1 --yes", "nothing was skipped");
    expect(0, command + " --json", "\"skipped\":\"" + change);
    expect(3, command, "nothing was skipped");
    expect(0, list, "mailer +running +1 +0.0 s\\s*$");

    store
        .failures(mailer)
        .refresh(store.read(mailer).orElseThrow(), "a", "denied", Duration.ofHours(1));
    expect(0, list + " --json", "\"state\":\"failing\".*\"error\":\"denied\"");
  }

  /** Does what the instance "a" would if its handler threw, and returns the change's id. */
  private static String failAtTheFirstChange(
      CapstanClient client, ConsumerStore store, ConsumerId id) {
    Assignment work =
        store.rebalance(store.read(id).orElseThrow(), "a", KeyRanges.ALL).orElseThrow();
    Feed feed = client.keyspaceAsync(id.keyspace()).feed();
    Change first =
        feed.divide(work.share()).toCompletableFuture().join().stream()
            .map(part -> ReadChanges.newBuilder().setFeed(FeedBookmarks.probe(part)).build())
            .flatMap(read -> feed.read(read).toCompletableFuture().join().getChangesList().stream())
            .findFirst()
            .orElseThrow();
    FailedChange failed = FailedChange.of(work.definition(), first, "no\nluck");
    return store.failures(id).record("a", work, failed, true).orElseThrow().id();
  }

  private void expect(int exit, String command, String pattern) {
    var output = new ByteArrayOutputStream();
    var terminal =
        new Terminal(
            InputStream.nullInputStream(),
            new Output(output),
            new PrintStream(output, true, UTF_8),
            Terminal.Interactive.NONE,
            Map.of("XDG_STATE_HOME", lab.directory("state").toAbsolutePath().toString()));
    int code = Kv.run(terminal, (command + " --timeout 60s --server " + server).split(" ", -1));
    String text = output.toString(UTF_8);
    assertEquals(exit, code, text);
    assertTrue(Pattern.compile(pattern).matcher(text).find(), text);
  }
}

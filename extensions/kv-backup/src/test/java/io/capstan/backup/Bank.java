package io.capstan.backup;

import static io.capstan.backup.Calls.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.Admin;
import io.capstan.client.CapstanClient;
import io.capstan.client.ScanPage;
import io.capstan.client.ScanRange;
import io.capstan.client.Scanner;
import io.capstan.client.WriteOp;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.Kv;
import io.capstan.client.shell.Output;
import io.capstan.client.shell.Terminal;
import io.capstan.ring.ShardLayout;
import io.capstan.runtime.Poll;
import io.capstan.server.node.Seams;
import io.capstan.server.node.Substitutes;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.Keyspace;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A cluster in this process with accounts whose balances always add up to zero. */
final class Bank implements AutoCloseable {
  static final int ACCOUNTS = 32;
  static final Duration TIMEOUT = Duration.ofMinutes(1);

  final List<String> addresses = new ArrayList<>();
  private final Path root;
  private final List<TestNode> nodes = new ArrayList<>();
  private final List<String> flags = new ArrayList<>();
  private CapstanClient client;

  Bank(Path root, int size, Seams seams, String... settings) throws IOException {
    this.root = root;
    List<String> members = new ArrayList<>();
    for (int i = 0; i < size; i++) {
      nodes.add(new TestNode(root.resolve("n" + i)));
      addresses.add(nodes.get(i).address);
      members.add("n" + i + "=" + addresses.get(i));
    }
    Collections.addAll(flags, settings);
    flags.add("--initial-nodes=" + String.join(",", members));
    flags.add("--raft-first-election-timeout-max=300ms");
    client = start(seams);
  }

  private void launch(int index, Seams seams) throws IOException {
    nodes
        .get(index)
        .launch(
            seams,
            Stream.concat(flags.stream(), Stream.of("--node-id=n" + index)).toArray(String[]::new));
  }

  private CapstanClient start(Seams seams) throws IOException {
    for (int i = 0; i < nodes.size(); i++) {
      launch(i, seams);
    }
    CapstanClient started = CapstanClient.builder().seeds(addresses).deadline(TIMEOUT).build();
    assertTrue(
        Poll.system()
            .until(TIMEOUT, () -> !await(started.admin().latestCluster()).keyspaces().isEmpty()));
    return started;
  }

  /** Stops a single-node cluster, recovers it, and starts it again. */
  void recover(Substitutes substitutes) throws IOException {
    close();
    kv(0, "admin", "recover", root.resolve("n0").toString(), "--unsafe", "--yes");
    client = start(Seams.system().with(substitutes));
  }

  void stop(String node) {
    nodes.get(Integer.parseInt(node.substring(1))).close();
  }

  void restart(String node) throws IOException {
    restart(node, Seams.system());
  }

  void restart(String node, Seams seams) throws IOException {
    launch(Integer.parseInt(node.substring(1)), seams);
  }

  /** Returns the metrics of the first node. */
  String metrics() {
    return nodes.get(0).page("/metrics").body();
  }

  boolean hasPurgedRows() {
    return metrics()
        .lines()
        .filter(line -> line.startsWith("capstan_eventual_purged_rows_total"))
        .anyMatch(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))) > 0);
  }

  CapstanClient client() {
    return client;
  }

  /** Returns all rows of a keyspace, with one character per byte. */
  Map<String, String> rows(String keyspace) {
    var unused = cluster();
    Map<String, String> rows = new TreeMap<>();
    Scanner scanner = client.keyspaceAsync(keyspace).scan(ScanRange.all());
    ScanPage page;
    do {
      page = await(scanner.nextPage());
      page.rows()
          .forEach(row ->
              rows.put(new String(row.key(), ISO_8859_1), new String(row.value(), ISO_8859_1)));
    } while (!page.last());
    return rows;
  }

  Admin admin() {
    return client.admin();
  }

  ClusterView cluster() {
    return await(admin().latestCluster());
  }

  int accountIn(int shard) {
    ShardLayout layout = cluster().layout();
    return IntStream.range(0, ACCOUNTS)
        .filter(
            account -> layout.shardOf(Keyspace.getDefaultInstance(), key(account)).getId() == shard)
        .findFirst()
        .orElseThrow();
  }

  void transfer(int from, int to, long amount) {
    await(
        client
            .keyspaceAsync("strong")
            .batchWrite(
                List.of(
                    WriteOp.increment(key(from), -amount), WriteOp.increment(key(to), amount))));
  }

  void put(String keyspace, String key, byte[] value) {
    await(client.keyspaceAsync(keyspace).put(key.getBytes(UTF_8), value));
  }

  long balance(String keyspace, int account) {
    return add(keyspace, account, 0);
  }

  long add(String keyspace, int account, long amount) {
    return await(client.keyspaceAsync(keyspace).increment(key(account), amount)).value().value();
  }

  /** Starts a split. */
  void split(int shard) {
    await(
        admin()
            .changeShards(
                ChangeShardsRequest.newBuilder()
                    .setSplit(ChangeShardsRequest.Split.newBuilder().setShard(shard))
                    .build()));
  }

  void awaitShards(int count) {
    assertTrue(
        Poll.system()
            .until(
                TIMEOUT,
                () -> cluster().layout().parts(Keyspace.getDefaultInstance()).size() == count));
  }

  /** Creates a backup in its own directory, and returns the command's output. */
  String backUp(String name) {
    return run(0, "backup", "create", root.resolve(name).toString());
  }

  /** Restores a backup's accounts to a keyspace with the backup's name. */
  void restore(String name) {
    restore(name, "strong", name);
  }

  void restore(String name, String keyspace, String as) {
    run(0, "backup", "restore", root.resolve(name).toString(), "-k", keyspace, "--as", as);
  }

  /** Runs a command against this cluster, checks its exit code, and returns its output. */
  String run(int exit, String... words) {
    var connection = Stream.of("--server", String.join(",", addresses), "--timeout", "1m");
    return kv(exit, Stream.concat(Stream.of(words), connection).toArray(String[]::new));
  }

  /** Returns a command as {@link #run} suggests it, with this cluster's addresses. */
  String suggested(String command, String arguments) {
    return "kv %s --server %s %s".formatted(command, String.join(",", addresses), arguments);
  }

  static String kv(int exit, String... words) {
    var output = new ByteArrayOutputStream();
    assertEquals(exit, Kv.run(terminal(output), words), () -> output.toString(UTF_8));
    return output.toString(UTF_8);
  }

  static Terminal terminal(OutputStream output) {
    return new Terminal(
        InputStream.nullInputStream(),
        new Output(output),
        new PrintStream(output, true, UTF_8),
        Terminal.Interactive.NONE,
        Map.of());
  }

  private static byte[] key(int account) {
    return ("account" + account).getBytes(UTF_8);
  }

  @Override
  public void close() {
    client.close();
    TestNode.closeAll(nodes);
  }
}

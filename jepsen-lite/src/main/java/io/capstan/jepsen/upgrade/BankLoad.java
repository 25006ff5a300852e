package io.capstan.jepsen.upgrade;

import static io.capstan.jepsen.upgrade.ClientTeller.KEYSPACE;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.capstan.client.Bounds;
import io.capstan.client.CapstanClient;
import io.capstan.client.RequestOptions;
import io.capstan.client.Row;
import io.capstan.client.routing.ClusterView;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.LoadDriver;
import io.capstan.jepsen.cluster.Resharder;
import io.capstan.jepsen.store.capstan.PrefixReader;
import io.capstan.jepsen.workload.ScanMethod;
import io.capstan.protocol.Feature;
import io.capstan.v1.Shard;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;

/**
 * Transfers across shards and audits of the total, by clients of two releases. No request may fail,
 * so the final balances are known exactly. Not thread-safe.
 */
final class BankLoad implements AutoCloseable {
  private static final int SHARDS = 3;
  private static final int ACCOUNTS = 2 * SHARDS;
  private static final long OPENING_BALANCE = 1_000_000;
  private static final String PREFIX = "account-";
  private static final Duration PAUSE = Duration.ofMillis(20);
  private static final Duration WAIT_MAX = Duration.ofMinutes(2);
  private static final int ROUNDS_PER_PHASE = 5;

  private final CapstanClient client;
  private final PrefixReader reader;
  private final int startingFormat;
  private final List<Teller> tellers = new ArrayList<>();
  private final List<AtomicLong> rounds = new ArrayList<>();

  /** Adjacent accounts are in different shards. */
  private final List<byte[]> accounts = new ArrayList<>();

  private final AtomicLongArray expected = new AtomicLongArray(ACCOUNTS);
  private final AtomicLong transfers = new AtomicLong();
  private final Queue<String> faults = new ConcurrentLinkedQueue<>();
  private final LoadDriver driver = new LoadDriver("upgrade-bank");

  /** The calls that an upgrade enables. */
  private final Map<Feature, LongConsumer> newCalls =
      Map.of(
          Feature.SNAPSHOT_READS, round -> auditScan(ScanMethod.SNAPSHOT),
          Feature.RANGE_LOCKS, round -> transfer(round, this::moveAfterRangeRead),
          Feature.BOUNDED_INCREMENTS, round -> transfer(round, this::moveByIncrements));

  private interface Transfer {
    void move(byte[] from, byte[] to, long amount);
  }

  /** Splits the cluster into several shards, and opens the accounts. */
  BankLoad(CapstanClient client) {
    this.client = client;
    this.reader =
        new PrefixReader(client, client.session(), () -> RequestOptions.DEFAULT, KEYSPACE, PREFIX);
    Resharder resharder = new Resharder(client);
    resharder.rebalance(SHARDS);
    resharder.await(SHARDS, WAIT_MAX);
    ClusterView view = resharder.view();
    this.startingFormat = view.toProto().getFormat();
    List<Shard> shards = resharder.shards();
    for (int number = 0; accounts.size() < ACCOUNTS; number++) {
      byte[] key = (PREFIX + number).getBytes(UTF_8);
      if (view.shardOf(ByteString.copyFrom(key)) == shards.get(accounts.size() % SHARDS).getId()) {
        var unused = client.keyspace(KEYSPACE).put(key, ClientTeller.encode(OPENING_BALANCE));
        expected.set(accounts.size(), OPENING_BALANCE);
        accounts.add(key);
      }
    }
  }

  /** Starts a client, and takes ownership of it. */
  void start(String name, Teller teller) {
    tellers.add(teller);
    repeat(
        name,
        round -> {
          transfer(round, teller::transfer);
          audit("a multi-get of " + name, teller.balances(accounts));
        });
  }

  /** Checks that the calls which the first release lacked are refused. */
  void expectRefusals() {
    newCalls.forEach((feature, call) -> {
      if (!feature.isIn(startingFormat) && !isRefused(call)) {
        faults.add(feature + " worked before the upgrade was finished");
      }
    });
  }

  /** Starts a client of the new calls, which must work at once after the upgrade is finished. */
  void startNewCalls() {
    repeat(
        "a new call",
        round -> {
          newCalls.values().forEach(call -> call.accept(round));
          auditScan(ScanMethod.PAGE);
          auditScan(ScanMethod.TRANSACTION);
        });
  }

  /** Blocks until every client has run several more rounds, so that no phase goes untested. */
  void awaitProgress() {
    rounds.forEach(count -> count.set(0));
    var unused =
        Await.system()
            .until(
                () -> "every client has made transfers",
                WAIT_MAX,
                () ->
                    !faults.isEmpty()
                        || rounds.stream().allMatch(count -> count.get() >= ROUNDS_PER_PHASE));
  }

  long transfers() {
    return transfers.get();
  }

  /** Stops the clients, checks each balance, and returns the problems found. */
  List<String> judge() {
    driver.stop();
    List<Long> wanted = IntStream.range(0, ACCOUNTS).mapToObj(expected::get).toList();
    for (Teller teller : tellers) {
      List<Long> found = teller.balances(accounts);
      if (!found.equals(wanted)) {
        faults.add(
            "the balances are %s, but the acknowledged transfers give %s".formatted(found, wanted));
      }
    }
    return List.copyOf(faults);
  }

  private void repeat(String name, LongConsumer round) {
    AtomicLong count = new AtomicLong();
    rounds.add(count);
    driver.startClosedLoop(
        PAUSE,
        number -> {
          try {
            round.accept(number);
            count.incrementAndGet();
          } catch (RuntimeException e) { // Each release has its own exception classes.
            faults.add(name + " failed: " + e);
          }
        });
  }

  private boolean isRefused(LongConsumer call) {
    try {
      call.accept(0);
      return false;
    } catch (CapstanException e) {
      if (e.failure() != Failure.VERSION_UNSUPPORTED) {
        faults.add("a new call was refused with the wrong error: " + e);
      }
      return true;
    }
  }

  private void transfer(long round, Transfer how) {
    int from = (int) (round % ACCOUNTS);
    int to = (from + 1) % ACCOUNTS;
    long amount = 1 + round % 97;
    how.move(accounts.get(from), accounts.get(to), amount);
    expected.addAndGet(from, -amount);
    expected.addAndGet(to, amount);
    transfers.incrementAndGet();
  }

  private void moveByIncrements(byte[] from, byte[] to, long amount) {
    client
        .transactions()
        .run(tx -> {
          tx.increment(KEYSPACE, from, -amount, Bounds.atLeast(0));
          tx.increment(KEYSPACE, to, amount);
        });
  }

  private void moveAfterRangeRead(byte[] from, byte[] to, long amount) {
    client
        .transactions()
        .run(tx -> {
          for (Row row : reader.readIn(tx)) {
            long balance = ClientTeller.decode(row.value());
            if (Arrays.equals(row.key(), from)) {
              tx.put(KEYSPACE, from, ClientTeller.encode(balance - amount));
            } else if (Arrays.equals(row.key(), to)) {
              tx.put(KEYSPACE, to, ClientTeller.encode(balance + amount));
            }
          }
        });
  }

  private void auditScan(ScanMethod method) {
    audit(
        "a scan by " + method,
        reader.read(method).stream().map(row -> ClientTeller.decode(row.value())).toList());
  }

  private void audit(String read, List<Long> balances) {
    if (balances.stream().mapToLong(Long::longValue).sum() != ACCOUNTS * OPENING_BALANCE) {
      faults.add(read + " shows a wrong total: " + balances);
    }
  }

  @Override
  public void close() {
    driver.stop();
    tellers.forEach(Teller::close);
  }
}

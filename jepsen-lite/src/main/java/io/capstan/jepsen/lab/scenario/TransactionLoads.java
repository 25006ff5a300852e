package io.capstan.jepsen.lab.scenario;

import static io.capstan.jepsen.lab.scenario.TransferAccounts.KEYSPACE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.Bounds;
import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.client.TransactionContext;
import io.capstan.client.WriteOp;
import io.capstan.client.routing.ClusterView;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.scenario.TransactionLoad.Call;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;

/** The rows of {@link TransactionSpeedLab}, each a baseline and the workloads compared with it. */
final class TransactionLoads implements AutoCloseable {
  static final List<String> ROWS =
      List.of("transfers", "batches", "increments", "buyers", "bounded-buyers", "writer");

  static final String CONTENDED_TRANSFERS = "transfers_threads";

  private static final int CLIENTS = 64;
  private static final int ACCOUNTS = 10;
  private static final int BUYERS = 200;
  private static final int READ_KEYS = 200;

  /** Rows start at zero, and never reach this bound. */
  private static final long BALANCE_MIN = -1_000_000_000;

  private final LabCluster cluster;
  private final CapstanClient client;
  private final ClusterView view;
  private final TransferAccounts accounts;
  private final List<CapstanClient> opened = new ArrayList<>();
  private final AtomicLong orders = new AtomicLong();

  /** A way to change a balance. */
  private interface Addition {
    void add(TransactionContext tx, byte[] key, long delta);
  }

  TransactionLoads(LabCluster cluster, ClusterView view) {
    this.cluster = cluster;
    this.client = cluster.client();
    this.view = view;
    this.accounts = TransferAccounts.named("hot", ACCOUNTS, view);
  }

  /** Returns the workloads of one of {@link #ROWS}, starting with the baseline. */
  List<TransactionLoad> row(String name) {
    return switch (name) {
      case "transfers" -> transfers();
      case "batches" -> batches();
      case "increments" -> increments();
      case "buyers" -> buyers("buyers", 0, TransferAccounts::add);
      case "bounded-buyers" -> buyers("bounded_buyers", 0.4, TransactionLoads::increment);
      case "writer" -> writers();
      default -> throw new IllegalArgumentException(name);
    };
  }

  long balanceTotal() {
    return accounts.total(client);
  }

  private List<TransactionLoad> transfers() {
    List<CapstanClient> own = new ArrayList<>();
    while (own.size() < CLIENTS) {
      own.add(connect());
    }
    Call shared = transfer(caller -> client, TransferAccounts::add);
    return List.of(
        new TransactionLoad("transfers_alone", 1, 0, shared),
        new TransactionLoad(CONTENDED_TRANSFERS, CLIENTS, 1.2, shared),
        new TransactionLoad(
            "transfers_clients", CLIENTS, 1.2, transfer(own::get, TransferAccounts::add)));
  }

  private List<TransactionLoad> increments() {
    Call call = transfer(caller -> client, TransactionLoads::increment);
    return List.of(
        new TransactionLoad("increments_alone", 1, 0, call),
        new TransactionLoad("increments_threads", CLIENTS, 0, call));
  }

  private Call transfer(IntFunction<CapstanClient> clients, Addition addition) {
    return (caller, random, onRun) -> {
      int from = random.nextInt(ACCOUNTS);
      int to = from + random.nextInt(1, ACCOUNTS);
      clients
          .apply(caller)
          .transact(tx -> {
            onRun.run();
            addition.add(tx, accounts.key(from), -1);
            addition.add(tx, accounts.key(to), 1);
          });
    };
  }

  private static void increment(TransactionContext tx, byte[] key, long delta) {
    tx.increment(KEYSPACE, key, delta, Bounds.atLeast(BALANCE_MIN));
  }

  private List<TransactionLoad> batches() {
    int shards = TransferAccounts.SHARDS;
    TransferAccounts many = TransferAccounts.named("near", ACCOUNTS * shards, view);
    return List.of(
        new TransactionLoad("batches_in_one_shard", CLIENTS, 0, batch(i -> many.key(i * shards))),
        new TransactionLoad("batches_across_shards", CLIENTS, 0, batch(accounts::key)));
  }

  private Call batch(IntFunction<byte[]> keys) {
    return (caller, random, onRun) -> {
      int from = random.nextInt(ACCOUNTS);
      byte[] to = keys.apply(from + random.nextInt(1, ACCOUNTS));
      var unused =
          client
              .keyspace(KEYSPACE)
              .batchWrite(
                  List.of(WriteOp.increment(keys.apply(from), -1), WriteOp.increment(to, 1)));
    };
  }

  /** The contended item is in the middle shard, so orders are locked both before and after it. */
  private List<TransactionLoad> buyers(String name, double ratioMin, Addition addition) {
    return List.of(
        new TransactionLoad(name + "_item_each", BUYERS, 0, buy(buyer -> buyer, addition)),
        new TransactionLoad(name + "_one_item", BUYERS, ratioMin, buy(buyer -> 1, addition)));
  }

  private Call buy(IntUnaryOperator item, Addition addition) {
    TransferAccounts stock = TransferAccounts.named("stock", BUYERS, view);
    return (caller, random, onRun) -> {
      byte[] order = ("order" + orders.incrementAndGet()).getBytes(UTF_8);
      client.transact(tx -> {
        onRun.run();
        addition.add(tx, stock.key(item.applyAsInt(caller)), -1);
        tx.put(KEYSPACE, order, order);
      });
    };
  }

  /** The control shows how much of the writer's loss is due only to the reader's use of the CPU. */
  private List<TransactionLoad> writers() {
    TransferAccounts written = filled("written");
    Call oneKey = (caller, random, onRun) -> written.put(client, 0);
    Call anyKey = (caller, random, onRun) -> written.put(client, random.nextInt(READ_KEYS));
    return List.of(
        new TransactionLoad("writer_alone", 1, 0, oneKey),
        new TransactionLoad("writer_one_key", 1, 0.8, oneKey, reader(written)),
        new TransactionLoad("writer_random_keys", 1, 0.8, anyKey, reader(written)),
        new TransactionLoad("writer_control", 1, 0, oneKey, reader(filled("other"))));
  }

  private TransferAccounts filled(String prefix) {
    TransferAccounts rows = TransferAccounts.named(prefix, READ_KEYS, view);
    client.transact(tx -> rows.keys().forEach(key -> tx.put(KEYSPACE, key, key)));
    return rows;
  }

  private Runnable reader(TransferAccounts rows) {
    Keyspace strong =
        connect().keyspace(KEYSPACE).with(RequestOptions.DEFAULT.withLevel(Level.STRONG));
    return () -> {
      var unused = strong.batchGet(rows.keys());
    };
  }

  private CapstanClient connect() {
    CapstanClient added =
        CapstanClient.builder()
            .seeds(cluster.nodes().addresses())
            .clientChannels(cluster.nodes().channels())
            .build();
    opened.add(added);
    added.connect(Duration.ofMinutes(1));
    return added;
  }

  @Override
  public void close() {
    opened.forEach(CapstanClient::close);
  }
}

package io.capstan.backup;

import static io.capstan.backup.Calls.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.backup.OperatorModel.Backup;
import io.capstan.backup.RestoreRun.Announced;
import io.capstan.backup.storage.DirectoryStorage;
import io.capstan.server.node.Seams;
import io.capstan.server.testing.Await;
import io.capstan.v1.Keyspace;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A random operator of one node and one backup location, checked against {@link OperatorModel}.
 * Every restore gives exactly the state that it announced, or fails and changes nothing. {@code
 * -Dcapstan.operator.seeds=N} runs more seeds.
 */
@Tag("slow")
@Timeout(600)
class OperatorModelTest {
  private static final List<String> NAMES = List.of("carts", "notes", "orders", "stock");
  private static final Map<String, String> OPTIONS =
      Map.of(
          "carts", "--mode=eventual",
          "notes", "--mode=strong",
          "orders", "--feed=1h",
          "stock", "--feed=1h");
  private static final int KEEP = 2;
  private static final int STEPS = 45;

  @TempDir private Path root;
  private final OperatorModel model = new OperatorModel();
  private final List<String> log = new ArrayList<>();
  private final List<Instant> times = new ArrayList<>();
  private final List<RestoreRun> suspended = new ArrayList<>();
  private Random random = new Random(0);
  private Bank bank;
  private int restored;

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Long.getLong("capstan.operator.seeds", 3));
  }

  @BeforeEach
  void start() throws IOException {
    bank = newCluster();
  }

  @AfterEach
  void stop() {
    suspended.forEach(RestoreRun::interrupt);
    bank.close();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void everyRestoreGivesTheStateThatItAnnouncedOrIsRefused(long seed) throws IOException {
    random = new Random(seed * 0x9E3779B97F4A7C15L);
    try {
      NAMES.forEach(this::ensure);
      NAMES.forEach(this::write);
      backUp();
      int disaster = STEPS * 2 / 3 + random.nextInt(STEPS / 5);
      for (int step = 0; step < STEPS; step++) {
        if (step == disaster) {
          loseCluster();
        }
        act();
        assertRows();
      }
      assertTrue(restored >= 5, "too few restores were accepted: " + restored);
    } catch (AssertionError | RuntimeException e) {
      List<String> last = log.subList(Math.max(0, log.size() - 12), log.size());
      throw new AssertionError("seed " + seed + ", after:\n" + String.join("\n", last), e);
    }
  }

  private void act() {
    String name = pick(NAMES);
    switch (random.nextInt(16)) {
      case 0, 1 -> NAMES.forEach(this::write);
      case 2, 3 -> backUp();
      case 4, 5 -> follow();
      case 6 -> empty(name);
      case 7 -> recreate(name);
      case 8, 9 -> restoreDefault(selection());
      case 10, 11 -> restoreLatest(selection());
      case 12 -> restoreTime();
      case 13 -> restoreNamed(0);
      case 14 -> overlap();
      default -> interruptOrContinue();
    }
  }

  private Bank newCluster() throws IOException {
    return new Bank(root.resolve("cluster" + model.cluster), 1, Seams.system());
  }

  /** Starts an empty cluster. Sometimes the application and the follower reach it first. */
  private void loseCluster() throws IOException {
    log.add("the cluster is lost");
    suspended.forEach(RestoreRun::interrupt);
    suspended.clear();
    bank.close();
    model.cluster++;
    model.live.clear();
    bank = newCluster();
    if (random.nextInt(3) > 0) {
      NAMES.forEach(this::ensure);
      follow();
    }
    restoreLatest("");
    NAMES.forEach(this::ensure);
  }

  private void ensure(String name) {
    if (!model.live.containsKey(name)) {
      log.add("create " + name);
      model.create(name, tick(), Map.of());
      bank.run(0, "keyspace", "create", name, OPTIONS.getOrDefault(name, ""));
      var unused = bank.cluster();
    }
  }

  private void write(String name) {
    ensure(name);
    Map<String, String> rows = new HashMap<>(model.life(name).rows());
    String key = "key" + random.nextInt(12);
    String value = "value" + random.nextInt();
    rows.put(key, value);
    model.write(name, tick(), rows);
    bank.put(name, key, value.getBytes(UTF_8));
    times.add(tick());
  }

  private void empty(String name) {
    log.add("empty " + name);
    ensure(name);
    for (String key : Set.copyOf(model.life(name).rows().keySet())) {
      Map<String, String> rows = new HashMap<>(model.life(name).rows());
      rows.remove(key);
      model.write(name, tick(), rows);
      bank.client().keyspace(name).delete(key.getBytes(UTF_8));
    }
  }

  private void recreate(String name) {
    log.add("drop " + name);
    if (model.live.remove(name) != null) {
      await(bank.admin().dropKeyspace(name));
    }
    if (random.nextBoolean()) {
      ensure(name);
    }
  }

  private void backUp() {
    Instant time = tick();
    String keep = String.valueOf(KEEP);
    String window = pick(List.of("1ms", "1ms", "1h"));
    log.add(run("create", "--keep", keep, "--keep-window", window));
    model.observe(ids(), true, time);
    model.assertKept(KEEP);
  }

  private void follow() {
    List<String> followed =
        List.of("orders", "stock").stream().filter(model.live::containsKey).toList();
    if (!followed.isEmpty()) {
      Instant time = tick();
      log.add(run("follow", "--once"));
      model.observe(ids(), false, time);
      followed.forEach(name -> model.life(name).archivedUntil = time);
    }
  }

  private void restoreDefault(String selection) {
    complete(start(selection + " --replace", 0), model::assertDefault);
  }

  private void restoreLatest(String selection) {
    complete(start(selection + " --at latest --replace", 0), model::assertLatest);
  }

  private void restoreTime() {
    Instant time = pick(times.subList(Math.max(0, times.size() - 8), times.size()));
    String selection = pick(List.of("-k orders", "-k orders -k stock", "-k stock -k carts"));
    follow();
    complete(
        start(selection + " --replace --patience 1s --at " + time, 0),
        plan -> assertEquals(time, plan.time()));
  }

  /** Restores a named backup, which is never ambiguous. */
  private void restoreNamed(int suspendAt) {
    Backup backup = pick(model.stored());
    String selection =
        NAMES.stream()
            .filter(backup.lives()::containsKey)
            .map(name -> " -k " + name)
            .collect(Collectors.joining());
    RestoreRun run = start(backup.id() + selection + " --replace", suspendAt);
    if (run.isSuspended()) {
      suspended.add(run);
    } else {
      assertEquals(0, run.finish(), run::output);
      complete(run, plan -> assertEquals(backup.id(), plan.backup()));
    }
  }

  /** Suspends two restores at different keyspaces, and continues them in any order. */
  private void overlap() {
    restoreNamed(1);
    restoreNamed(2 + random.nextInt(2));
    Collections.shuffle(suspended, random);
    while (!suspended.isEmpty()) {
      complete(suspended.remove(0), plan -> {});
      assertRows();
    }
  }

  private void interruptOrContinue() {
    if (suspended.isEmpty()) {
      restoreNamed(1 + random.nextInt(3));
    } else if (random.nextBoolean()) {
      assertNotEquals(0, suspended.remove(0).interrupt());
    } else {
      complete(suspended.remove(0), plan -> {});
    }
  }

  private RestoreRun start(String arguments, int suspendAt) {
    log.add("restore " + arguments + (suspendAt == 0 ? "" : ", suspended at " + suspendAt));
    return new RestoreRun(bank, location(), arguments, suspendAt);
  }

  /** Applies a successful restore to the model. A running follower reacts to it at once. */
  private void complete(RestoreRun run, Consumer<Announced> check) {
    int exit = run.finish();
    log.add("exit " + exit + ": " + run.output().lines().limit(6).toList());
    assertTrue(Set.of(0, 2, 5).contains(exit), run::output);
    if (exit != 0) {
      return;
    }
    restored++;
    List<Announced> plans =
        run.announced().stream().filter(plan -> NAMES.contains(plan.keyspace())).toList();
    assertNotEquals(List.of(), plans, run::output);
    plans.forEach(check);
    plans.forEach(plan -> model.create(plan.target(), tick(), model.rowsOf(plan)));
    if (random.nextBoolean()) {
      follow();
    }
  }

  private void assertRows() {
    assertEquals(
        List.copyOf(model.live.keySet()),
        bank.cluster().keyspaces().stream()
            .map(Keyspace::getName)
            .filter(NAMES::contains)
            .sorted()
            .toList());
    model.live.forEach((name, life) -> assertEquals(life.rows(), bank.rows(name), name));
  }

  private String selection() {
    return pick(List.of("", "-k carts", "-k orders", "-k stock", "-k notes -k orders"));
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** Returns a time that is strictly between all earlier and all later events. */
  private static Instant tick() {
    long before = System.currentTimeMillis();
    Await.until("the clock advances", () -> System.currentTimeMillis() > before);
    Instant time = Instant.now().truncatedTo(ChronoUnit.MILLIS);
    Await.until("the clock advances", () -> System.currentTimeMillis() > time.toEpochMilli());
    return time;
  }

  private String run(String command, String... flags) {
    List<String> words = new ArrayList<>(List.of("backup", command, location().toString()));
    words.addAll(List.of(flags));
    Instant start = Instant.now();
    Await.until(
        "a backup would get a new ID",
        () -> ids().stream().noneMatch(BackupIds.of(Instant.now())::equals));
    return start + " " + command + ": " + bank.run(0, words.toArray(String[]::new)).strip();
  }

  private Set<String> ids() {
    return location().toFile().exists()
        ? Set.copyOf(BackupRepository.open(new DirectoryStorage(location())).ids())
        : Set.of();
  }

  private Path location() {
    return root.resolve("backups");
  }
}

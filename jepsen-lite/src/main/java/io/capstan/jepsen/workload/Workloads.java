package io.capstan.jepsen.workload;

import io.capstan.jepsen.workload.Composed.Components;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The registry of workloads by name. */
public final class Workloads {
  private static final OperationGenerator.Words READ = OperationGenerator.read("read");
  private static final List<Components> ALL =
      List.of(
          new Components(
              "register",
              "reads and writes; each client stays at one node",
              Lane::hasValues,
              false,
              OperationGenerator.register(),
              READ,
              RegisterJudge::judgeRegisters),
          new Components(
              "cas",
              "reads, writes and compare-and-set",
              Lane::conditional,
              false,
              OperationGenerator.compareAndSet(),
              READ,
              RegisterJudge::judgeCasRegisters),
          new Components(
              "set",
              "adds elements to sets, and reads the sets",
              Lane::coversScans,
              false,
              OperationGenerator.set(),
              READ,
              CollectionJudge::judgeSets),
          new Components(
              "counter",
              "increments counters by 1 to 4, and reads them",
              Lane::supportsCounters,
              false,
              OperationGenerator.counter(),
              READ,
              CounterJudge::judge),
          new Components(
              "append",
              "appends to lists, and reads them",
              Lane::conditional,
              false,
              OperationGenerator.list(),
              READ,
              CollectionJudge::judgeLists),
          new Components(
              "session",
              "reads and writes of clients that hop between nodes",
              Lane::hasValues,
              true,
              OperationGenerator.register(),
              READ,
              RegisterJudge::judgeRegisters),
          new Components(
              "session-keys",
              "like session, with more keys at a time than a session token tracks",
              Lane::hasValues,
              true,
              OperationGenerator.register(),
              READ,
              RegisterJudge::judgeRegisters),
          new Components(
              "delete",
              "deletes, rewrites and reads keys",
              Lane::hasValues,
              false,
              OperationGenerator.delete(),
              READ,
              RegisterJudge::judgeDeletes),
          new Components(
              "batch",
              "writes all rows of a key in one batch, and reads them in one",
              Lane::conditional,
              false,
              OperationGenerator.batch(),
              OperationGenerator.read("read-all"),
              RegisterJudge::judgeRegisters),
          new Components(
              "mixed",
              "writes, and reads of the same keys at several levels",
              lane -> lane.levels().containsAll(Lane.LEVELS),
              true,
              OperationGenerator.mixed(),
              new OperationGenerator.Words("read", Lane.EVENTUAL),
              RegisterJudge::judgeMixedLevels),
          new Components(
              "session-set",
              "like set, on siblings and CRDTs, with clients that hop between nodes",
              Lane::merges,
              true,
              OperationGenerator.set(),
              READ,
              CollectionJudge::judgeSets),
          new Components(
              "session-counter",
              "like counter, on CRDTs, with clients that hop between nodes",
              Lane::merges,
              true,
              OperationGenerator.counter(),
              READ,
              CounterJudge::judge),
          new Components(
              "cas-counter",
              "cas and counter in one run, with clients that hop between nodes",
              Lane::conditional,
              true,
              RegistersAndCounters.generator(),
              READ,
              RegistersAndCounters::judge));

  /** The shapes of the workloads that do not use the default. */
  private static final Map<String, Shape> SHAPES = Map.of("session-keys", new Shape(150, 20, 0.5));

  /** The names of the workloads that only read and write rows. */
  public static final List<String> OF_ROWS = ALL.stream().map(Components::name).toList();

  /** The names accepted by {@link #named}. */
  public static final List<String> NAMES =
      Stream.concat(OF_ROWS.stream(), others(Shape.USUAL).stream().map(Workload::name)).toList();

  private Workloads() {}

  /** Returns true if the named workload runs transactions, which need several shards. */
  public static boolean isTransactional(String name) {
    return transactional().anyMatch(workload -> workload.name().equals(name));
  }

  private static Stream<Workload> transactional() {
    return Stream.of(TransactionWorkload.ALL, RangeWorkload.ALL, LibraryWorkload.ALL)
        .flatMap(List::stream);
  }

  private static List<Workload> others(Shape shape) {
    return Stream.<Workload>concat(Coordination.all(shape).stream(), transactional()).toList();
  }

  /**
   * Returns the named workload with its default shape.
   *
   * @throws IllegalArgumentException if the name is not in {@link #NAMES}
   */
  public static Workload named(String name) {
    return named(name, SHAPES.getOrDefault(name, Shape.USUAL));
  }

  public static Workload named(String name, Shape shape) {
    for (Components components : ALL) {
      if (components.name().equals(name)) {
        return new Composed(components, shape);
      }
    }
    for (Workload workload : others(shape)) {
      if (workload.name().equals(name)) {
        return workload;
      }
    }
    throw new IllegalArgumentException(
        "workload \"" + name + "\" is not one of " + String.join(", ", NAMES));
  }
}

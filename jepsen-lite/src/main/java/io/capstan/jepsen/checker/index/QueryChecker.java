package io.capstan.jepsen.checker.index;

import static java.util.Objects.requireNonNull;

import io.capstan.jepsen.checker.Tally;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The checker of queries that list the {@link Task}s of a board that have one status.
 *
 * <p>An operation's key is its board, and its process is its session. A {@link #MOVE} names the
 * tasks that it may change, such as {@code 3,4}, and returns the versions that it wrote. A query
 * names a status, and returns tasks in the order of their versions and numbers.
 */
public final class QueryChecker {
  public static final String MOVE = "move";
  public static final String QUERY = "query";
  public static final String REVERSE_QUERY = "reverse-query";

  /** The board whose tasks move alone. On others, an open and a done task always move together. */
  public static final String UNPAIRED = "unpaired";

  public static final String STRONG = "STRONG";
  public static final String SESSION = "SESSION";

  private static final Comparator<Task> ORDER =
      Comparator.comparingInt(Task::version).thenComparingInt(Task::number);

  private final Tally matches = new Tally("queries");
  private final Tally totals = new Tally("STRONG queries of paired tasks");
  private final Tally strong = new Tally("STRONG queries");
  private final Tally sessions = new Tally("SESSION queries");

  /** An operation with its parsed result, which is empty unless it was acknowledged. */
  private record Step(Operation operation, List<Task> tasks) {
    static Step of(Operation one) {
      return new Step(
          one, one.acknowledged() ? Task.parse(requireNonNull(one.end().value())) : List.of());
    }

    Event request() {
      return operation.invoke();
    }

    boolean isMove() {
      return request().operation().equals(MOVE);
    }

    /** Returns the version of a task in the result, or 0. */
    int versionOf(int number) {
      for (Task task : tasks) {
        if (task.number() == number) {
          return task.version();
        }
      }
      return 0;
    }

    boolean mayHaveMoved(int number) {
      return operation.unknown()
          && List.of(requireNonNull(request().value()).split(",", -1)).contains("" + number);
    }
  }

  private QueryChecker() {}

  /** Returns the verdict of each check, by name. */
  public static Map<String, Verdict> check(List<Operation> operations) {
    QueryChecker checker = new QueryChecker();
    operations.stream()
        .filter(one -> one.end().type() != Event.Type.FAIL)
        .map(Step::of)
        .collect(Collectors.groupingBy(step -> step.request().key()))
        .values()
        .forEach(checker::checkBoard);
    Map<String, Verdict> verdicts = new LinkedHashMap<>();
    verdicts.put("matches", checker.matches.verdict());
    verdicts.put("totals", checker.totals.verdict());
    verdicts.put("real_time", checker.strong.verdict());
    verdicts.put("sessions", checker.sessions.verdict());
    return verdicts;
  }

  private void checkBoard(List<Step> board) {
    for (Step query : board) {
      if (query.isMove() || !query.operation.acknowledged()) {
        continue;
      }
      String level = query.request().level();
      String example = level + " " + query.operation;
      int[] newest = newestPossible(query, board);
      matches.record(!isFilteredAndSorted(query) || isUnwritten(query, newest), example);
      if (level.equals(STRONG) && !query.request().key().equals(UNPAIRED)) {
        totals.record(query.tasks.size() != Task.PER_BOARD / 2, example);
      }
      if (level.equals(STRONG) || level.equals(SESSION)) {
        List<Task> missed = missed(query, known(query, board), newest);
        (level.equals(STRONG) ? strong : sessions)
            .record(!missed.isEmpty(), example + " misses " + missed);
      }
    }
  }

  private static boolean isFilteredAndSorted(Step query) {
    Comparator<Task> order =
        query.request().operation().equals(REVERSE_QUERY) ? ORDER.reversed() : ORDER;
    return query.tasks.equals(query.tasks.stream().sorted(order).toList())
        && query.tasks.stream().map(Task::number).distinct().count() == query.tasks.size()
        && query.tasks.stream().allMatch(task -> task.status().equals(query.request().value()));
  }

  private static boolean isUnwritten(Step query, int[] newest) {
    return query.tasks.stream().anyMatch(task -> task.version() > newest[task.number()]);
  }

  /** Returns an upper bound of each task's version when the query ended. */
  private static int[] newestPossible(Step query, List<Step> board) {
    int[] newest = new int[Task.PER_BOARD];
    int[] uncertain = new int[Task.PER_BOARD];
    for (Step move : board) {
      if (move.isMove() && move.operation.start() < query.operation.finish()) {
        for (int number = 0; number < newest.length; number++) {
          newest[number] = Math.max(newest[number], move.versionOf(number));
          uncertain[number] += move.mayHaveMoved(number) ? 1 : 0;
        }
      }
    }
    return IntStream.range(0, newest.length).map(i -> newest[i] + uncertain[i]).toArray();
  }

  /** Returns the version of each task that the query's level obliges it to reflect. */
  private static int[] known(Step query, List<Step> board) {
    boolean isStrong = query.request().level().equals(STRONG);
    int[] known = new int[Task.PER_BOARD];
    for (Step earlier : board) {
      String level = earlier.request().level();
      boolean binds =
          (earlier.isMove() || level.equals(STRONG) || level.equals(SESSION))
              && (isStrong || earlier.request().process() == query.request().process());
      if (binds && earlier.operation.finish() < query.operation.start()) {
        earlier.tasks.forEach(
            task -> known[task.number()] = Math.max(known[task.number()], task.version()));
      }
    }
    return known;
  }

  /** Returns the known versions that the query contradicts, with an older one or an omission. */
  private static List<Task> missed(Step query, int[] known, int[] newest) {
    return IntStream.range(0, known.length)
        .mapToObj(number -> new Task(number, known[number]))
        .filter(task ->
            query.tasks.stream().anyMatch(found -> found.number() == task.number())
                ? query.versionOf(task.number()) < task.version()
                : task.status().equals(query.request().value())
                    && newest[task.number()] <= task.version())
        .toList();
  }
}

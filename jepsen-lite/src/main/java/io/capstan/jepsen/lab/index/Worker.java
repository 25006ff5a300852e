package io.capstan.jepsen.lab.index;

import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.RequestOptions;
import io.capstan.client.Row;
import io.capstan.client.Session;
import io.capstan.client.TransactionContext;
import io.capstan.error.CapstanException;
import io.capstan.jepsen.checker.index.QueryChecker;
import io.capstan.jepsen.checker.index.Task;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Recorder;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexQuery;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * A session that moves and queries tasks, in the terms of {@link QueryChecker}. Not thread-safe.
 */
final class Worker {
  private final int process;
  private final String node;
  private final CapstanClient client;
  private final Session session;
  private final Recorder recorder;
  private final RandomGenerator random;

  Worker(
      int process, String node, CapstanClient client, Recorder recorder, RandomGenerator random) {
    this.process = process;
    this.node = node;
    this.client = client;
    this.session = client.newSession();
    this.recorder = recorder;
    this.random = random;
  }

  /** Makes one query, in half of the cases right after a move on its board. */
  void work() {
    Board board = anyOf(List.of(Board.SPREAD, Board.SPREAD, Board.TAGGED, Board.UNPAIRED));
    if (random.nextBoolean()) {
      move(board);
    }
    query(
        board,
        anyOf(List.of(Board.BY_STATUS, Board.BY_LABEL)),
        anyOf(Task.STATUSES),
        anyOf(List.of(Level.STRONG, Level.STRONG, Level.SESSION, Level.SESSION, Level.EVENTUAL)));
  }

  private void move(Board board) {
    List<Integer> numbers =
        random
            .ints(0, Task.PER_BOARD)
            .distinct()
            .limit(board == Board.UNPAIRED ? 1 : 3)
            .boxed()
            .toList();
    String named = numbers.stream().map(String::valueOf).collect(Collectors.joining(","));
    record(
        recorder.invoke(process, node, "", QueryChecker.MOVE, board.word(), named),
        "",
        () -> client.transactions().in(session).call(tx -> move(tx, board, numbers)));
  }

  /** Moves the first task of each status, if the board's rule allows that. */
  private static List<Task> move(TransactionContext tx, Board board, List<Integer> numbers) {
    List<Task> candidates =
        tx.getAll(Board.KEYSPACE, numbers.stream().map(board::key).toList()).stream()
            .map(row -> Board.task(row.orElseThrow()))
            .toList();
    List<Task> moved =
        Task.STATUSES.stream()
            .flatMap(
                status -> candidates.stream().filter(task -> task.status().equals(status)).limit(1))
            .map(Task::moved)
            .toList();
    if (board != Board.UNPAIRED && moved.size() < 2) {
      return List.of();
    }
    moved.forEach(task -> tx.put(Board.KEYSPACE, board.key(task.number()), board.row(task)));
    return moved;
  }

  /** Records a query, whose receipt names the index. */
  void query(Board board, IndexDefinition index, String status, Level level) {
    IndexQuery query = board.query(index, status).setReverse(random.nextBoolean()).build();
    String operation = query.getReverse() ? QueryChecker.REVERSE_QUERY : QueryChecker.QUERY;
    record(
        recorder.invoke(process, node, level.kind().name(), operation, board.word(), status),
        index.getName(),
        () ->
            client
                .keyspaceAsync(Board.KEYSPACE)
                .in(session)
                .with(RequestOptions.DEFAULT.withLevel(level))
                .query(query, 0, null)
                .remaining()
                .toCompletableFuture()
                .join()
                .rows()
                .stream()
                .map(Row::value)
                .map(Board::task)
                .toList());
  }

  private void record(Event invoke, String receipt, Supplier<List<Task>> request) {
    try {
      recorder.end(invoke, Event.Type.OK, Task.format(request.get()), "", receipt);
    } catch (CapstanException | CompletionException e) {
      CapstanException error = CapstanException.from(e);
      Event.Type type = error.failure().definite() ? Event.Type.FAIL : Event.Type.INFO;
      recorder.end(invoke, type, null, "", String.valueOf(error.getMessage()));
    }
  }

  private <T> T anyOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}

package io.capstan.jepsen.checker.index;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One version of a task on a board. Versions count from 0, and each has the other status, so that
 * the checker knows what every version must match.
 */
public record Task(int number, int version) {
  public static final int PER_BOARD = 8;
  public static final List<String> STATUSES = List.of("open", "done");

  public String status() {
    return STATUSES.get((number + version) % 2);
  }

  public Task moved() {
    return new Task(number, version + 1);
  }

  /** Returns the form in histories, such as {@code 3=17,4=2}. */
  public static String format(List<Task> tasks) {
    return tasks.stream().map(Task::toString).collect(Collectors.joining(","));
  }

  static List<Task> parse(String tasks) {
    return Stream.of(tasks.split(",", -1))
        .filter(task -> !task.isEmpty())
        .map(task -> task.split("=", -1))
        .map(parts -> new Task(Integer.parseInt(parts[0]), Integer.parseInt(parts[1])))
        .toList();
  }

  @Override
  public String toString() {
    return number + "=" + version;
  }
}

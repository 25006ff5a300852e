package io.capstan.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.shell.Kv;
import io.capstan.runtime.Threads;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.regex.Pattern;

/** A run of {@code kv backup restore} that can be suspended when it begins to write a keyspace. */
final class RestoreRun {
  private static final Pattern PLAN_ROW =
      Pattern.compile("(?m)^(\\S+) +(\\d{8}T\\d{6}Z)( \\+ archive)? +(\\S+Z) +(\\d+) .* (\\S+)$");
  private static final Pattern WRITING = Pattern.compile("(?m)^restoring \\S+( as \\S+)?$");

  /** A row of the plan that the command printed. */
  record Announced(
      String keyspace, String backup, boolean archive, Instant time, int rows, String target) {}

  private final CompletableFuture<Void> suspended = new CompletableFuture<>();
  private final CompletableFuture<Void> resumed = new CompletableFuture<>();
  private final CompletableFuture<Integer> exit;
  private final ByteArrayOutputStream output;

  /**
   * Runs the command until it ends or is suspended.
   *
   * @param suspendAt the number of the keyspace before which it is suspended, from 1; 0 for never
   */
  RestoreRun(Bank bank, Path location, String arguments, int suspendAt) {
    output =
        new ByteArrayOutputStream() {
          @Override
          public void flush() {
            if (suspendAt > 0
                && WRITING.matcher(toString(UTF_8)).results().count() == suspendAt
                && suspended.complete(null)) {
              resumed.join();
            }
          }
        };
    List<String> words = new ArrayList<>(List.of("backup", "restore", location.toString()));
    words.addAll(List.of(arguments.strip().split(" +", -1)));
    words.addAll(List.of("--server", String.join(",", bank.addresses), "--timeout", "1m"));
    ExecutorService thread = Threads.fixed("restore", 1);
    exit =
        CompletableFuture.supplyAsync(
            () -> Kv.run(Bank.terminal(output), words.toArray(String[]::new)), thread);
    thread.shutdown();
    var unused = CompletableFuture.anyOf(suspended, exit).join();
  }

  boolean isSuspended() {
    return !exit.isDone();
  }

  /** Continues the command, and returns its exit code. */
  int finish() {
    resumed.complete(null);
    return exit.join();
  }

  /** Ends a suspended command with an exception, and returns its exit code. */
  int interrupt() {
    resumed.completeExceptionally(new CancellationException("interrupted by the test"));
    return exit.join();
  }

  List<Announced> announced() {
    return PLAN_ROW
        .matcher(output())
        .results()
        .map(row ->
            new Announced(
                row.group(1),
                row.group(2),
                row.group(3) != null,
                Instant.parse(row.group(4)),
                Integer.parseInt(row.group(5)),
                row.group(6)))
        .toList();
  }

  String output() {
    return output.toString(UTF_8);
  }
}

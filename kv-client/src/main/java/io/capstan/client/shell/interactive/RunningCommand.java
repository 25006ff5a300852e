package io.capstan.client.shell.interactive;

import io.capstan.client.shell.Output;
import io.capstan.client.shell.Terminal;
import io.capstan.runtime.Threads;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToIntFunction;

/**
 * A command that runs on its own thread so that it can be abandoned. Stopping it suppresses further
 * output and interrupts the thread without waiting. Thread-safe.
 */
final class RunningCommand {
  private final CompletableFuture<OptionalInt> end = new CompletableFuture<>();
  private final GatedOutputStream out;
  private final GatedOutputStream err;
  private final Thread thread;

  private RunningCommand(Terminal terminal, ToIntFunction<Terminal> command) {
    out = new GatedOutputStream(terminal.out());
    err = new GatedOutputStream(terminal.err());
    Terminal own =
        new Terminal(
            terminal.in(),
            new Output(out),
            new PrintStream(err, true, StandardCharsets.UTF_8),
            terminal.interactive(),
            terminal.environment(),
            terminal.shared(),
            terminal.suggestions().nested());
    thread = Threads.daemon("capstan-shell-command", () -> run(own, command));
  }

  /** Starts a command, which receives its own terminal and returns an exit code. */
  static RunningCommand start(Terminal terminal, ToIntFunction<Terminal> command) {
    RunningCommand running = new RunningCommand(terminal, command);
    running.thread.start();
    return running;
  }

  private void run(Terminal own, ToIntFunction<Terminal> command) {
    try {
      int code = command.applyAsInt(own);
      own.out().flush();
      end.complete(OptionalInt.of(code));
    } catch (RuntimeException | Error e) {
      end.completeExceptionally(e);
    }
  }

  /** Blocks until the command finishes and returns its exit code, or empty if it was stopped. */
  OptionalInt await() {
    return end.join();
  }

  /** Abandons the command unless it has already finished. */
  void stop() {
    if (end.complete(OptionalInt.empty())) {
      out.shut();
      err.shut();
      thread.interrupt();
    }
  }
}

package io.capstan.jepsen.cluster;

import io.capstan.client.shell.local.ProcessState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A node that runs as a local process and is killed when this process exits for any reason. Its
 * output is appended to {@link NodePlan#console}. Thread-safe, but a caller of {@link #start} must
 * know that the node is not running.
 */
public final class LocalProcess implements ServerProcess {
  private static final long SIGNAL_SECONDS_MAX = 10;
  private static final String PROXY_OPTION = "-D(http|socks)[\\w.]*[pP]roxy\\S*";

  private final NodePlan plan;
  private final List<String> program;
  private volatile @Nullable Process process;
  private volatile boolean retired;

  // Guarded by this.
  private final List<Integer> unexpectedExits = new ArrayList<>();
  private @Nullable Process expectedToRun;

  /** Creates a node, without starting it, that runs {@code program} through the plan's launcher. */
  public LocalProcess(NodePlan plan, List<String> program) {
    this.plan = plan;
    this.program = List.copyOf(program);
  }

  @Override
  public NodePlan plan() {
    return plan;
  }

  @Override
  public void start() {
    if (isAlive()) {
      throw new IllegalStateException(
          plan.id() + " is already running as process " + running().pid());
    }
    try {
      Files.createDirectories(plan.directory());
      ProcessBuilder builder =
          new ProcessBuilder(command())
              .directory(plan.directory().toFile())
              .redirectErrorStream(true)
              .redirectOutput(Redirect.appendTo(plan.console().toFile()));
      // The plan has all settings. Inherited variables may be meant for clients or other nodes.
      builder.environment().keySet().removeIf(name -> name.startsWith("CAPSTAN_"));
      // This variable overrides the command line, so its proxy settings could bypass partitions.
      builder
          .environment()
          .computeIfPresent(
              "_JAVA_OPTIONS", (name, options) -> options.replaceAll(PROXY_OPTION, ""));
      process = Watchdog.start(builder);
      expectToRun(process);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot start " + plan.id(), e);
    }
    // A concurrent retire() either sees the new process or is detected here.
    if (retired) {
      killAtOnce();
      throw new IllegalStateException(plan.id() + " cannot start: the cluster is shutting down");
    }
  }

  @Override
  public void retire() {
    retired = true;
    killAtOnce();
  }

  private synchronized void expectToRun(@Nullable Process next) {
    recordExit();
    expectedToRun = next;
  }

  private synchronized void recordExit() {
    if (expectedToRun != null && !expectedToRun.isAlive()) {
      unexpectedExits.add(expectedToRun.exitValue());
      expectedToRun = null;
    }
  }

  @Override
  public synchronized List<Integer> takeUnexpectedExits() {
    recordExit();
    List<Integer> codes = List.copyOf(unexpectedExits);
    unexpectedExits.clear();
    return codes;
  }

  private List<String> command() {
    List<String> command = new ArrayList<>(plan.launcher());
    command.addAll(program);
    return command;
  }

  @Override
  public boolean isAlive() {
    Process current = process;
    return current != null && current.isAlive();
  }

  @Override
  public boolean isPaused() {
    Process current = process;
    return current != null && current.isAlive() && ProcessState.isStopped(current.pid());
  }

  @Override
  public void killAtOnce() {
    expectToRun(null);
    Process current = process;
    if (current != null) {
      current.destroyForcibly();
    }
  }

  @Override
  public int stop() {
    expectToRun(null);
    running().destroy();
    return awaitEnd();
  }

  @Override
  public void pause() {
    signal("STOP");
  }

  @Override
  public void resume() {
    signal("CONT");
  }

  @Override
  public int awaitEnd() {
    Process current = running();
    try {
      if (!current.waitFor(30, TimeUnit.SECONDS)) {
        throw new IllegalStateException(plan.id() + " did not exit; end of its log:\n" + tail(30));
      }
      return current.exitValue();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for " + plan.id(), e);
    }
  }

  @Override
  public String console() {
    try {
      return Files.exists(plan.console())
          ? Files.readString(plan.console(), StandardCharsets.UTF_8)
          : "";
    } catch (IOException e) {
      return "(" + plan.console() + " cannot be read: " + e.getMessage() + ")";
    }
  }

  private void signal(String name) {
    String pid = Long.toString(running().pid());
    try {
      Process kill = new ProcessBuilder("sh", "-c", "kill -" + name + " " + pid).start();
      if (!kill.waitFor(SIGNAL_SECONDS_MAX, TimeUnit.SECONDS) || kill.exitValue() != 0) {
        throw new IllegalStateException("SIG" + name + " was not sent to " + plan.id());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while signalling " + plan.id(), e);
    }
  }

  /** Returns the handle of the most recently started process. */
  public ProcessHandle handle() {
    return running().toHandle();
  }

  private Process running() {
    Process current = process;
    if (current == null) {
      throw new IllegalStateException(plan.id() + " was never started");
    }
    return current;
  }
}

package io.capstan.jepsen.lab;

import io.capstan.client.shell.CommandFailed;
import io.capstan.runtime.BuildInfo;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** The identifier of the running code, as recorded in lab results. */
public final class Commit {
  static final String DIRTY = "-dirty";

  private Commit() {}

  /** Returns the commit of a checkout, or the release name of a distribution. */
  public static String of(Installation installation) {
    return installation.checkout().map(Commit::of).orElseGet(Commit::release);
  }

  /** Returns the commit id, plus {@value #DIRTY} if there are modified or untracked files. */
  private static String of(Path checkout) {
    String id = git(checkout, "rev-parse", "HEAD").strip();
    String changes = git(checkout, "status", "--porcelain");
    return changes.isBlank() ? id : id + DIRTY;
  }

  private static String release() {
    BuildInfo build = BuildInfo.current();
    return "capstan-" + build.release() + "-" + build.commit();
  }

  private static String git(Path checkout, String... arguments) {
    List<String> command = new ArrayList<>(List.of("git", "-C", checkout.toString()));
    command.addAll(Arrays.asList(arguments));
    try {
      Process git = new ProcessBuilder(command).redirectErrorStream(true).start();
      String output = new String(git.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      if (git.waitFor() == 0) {
        return output;
      }
      throw usageError(checkout, "git " + arguments[0] + ": " + output.strip());
    } catch (IOException e) {
      throw usageError(checkout, String.valueOf(e.getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for git", e);
    }
  }

  private static CommandFailed usageError(Path checkout, String problem) {
    return CommandFailed.usage(
        "cannot determine the commit of " + checkout + ": " + problem.replace('\n', ' '),
        "results record the commit; make sure that git works in that directory");
  }
}

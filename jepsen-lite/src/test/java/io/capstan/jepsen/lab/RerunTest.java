package io.capstan.jepsen.lab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.liveness.LivenessVerdict;
import io.capstan.jepsen.checker.liveness.Noise;
import io.capstan.jepsen.checker.liveness.Stall;
import io.capstan.jepsen.lab.command.LabTestKit;
import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the one rerun of a seed whose liveness a stall has made UNKNOWN. */
class RerunTest {
  private static final List<Stall> STALLS =
      List.of(new Stall(Stall.Source.HOST, 0, 5_000_000_000L));
  private static final Noise NOISE =
      new Noise(
          STALLS, Duration.ofSeconds(5), Optional.empty(), Optional.empty(), Optional.empty());

  private final LabTestKit kit = new LabTestKit();
  private final List<Path> directories = new ArrayList<>();
  @TempDir private Path parent = Path.of("");

  /** A lab whose attempts end as a script says, each with a safety and a liveness verdict. */
  private final class Scripted implements LivenessLab {
    private final Queue<String> attempts;

    Scripted(String script) {
      attempts = new ArrayDeque<>(List.of(script.split(" ", -1)));
    }

    @Override
    public String name() {
      return "trial";
    }

    @Override
    public String description() {
      return "nothing";
    }

    @Override
    public Duration typicalDuration() {
      return Duration.ZERO;
    }

    @Override
    public Outcome run(long seed, boolean brief, LabContext context) throws IOException {
      directories.add(context.directory());
      String[] words = attempts.remove().split("/", -1);
      context
          .liveness()
          .add(
              words[1].equals("STALLED")
                  ? LivenessVerdict.explained("writes failed", STALLS, 0, 1)
                  : LivenessVerdict.of(Verdict.Kind.valueOf(words[1]), "scripted"),
              NOISE);
      if (words[0].matches("interrupted|throws")) {
        context.liveness().markAsSoleObjection();
      }
      if (words[0].equals("throws")) {
        throw new IOException("no disk");
      }
      return new Outcome(1, words[0], words[0].matches("valid|unknown"), Map.of());
    }
  }

  private SeedRunner runner(String script, boolean requiresLiveness) {
    return new SeedRunner(
        new Scripted(script),
        "c",
        Ticker.system(),
        () -> Instant.EPOCH,
        kit.terminal().err(),
        requiresLiveness);
  }

  private LabFiles files() {
    return new LabFiles("trial", parent.resolve("results.jsonl"), parent.resolve("work"));
  }

  private boolean run(String script, boolean requiresLiveness) {
    return new LabRun(runner(script, requiresLiveness), files(), kit.terminal(), false)
        .run(new Seeds(1, 1), false);
  }

  @ParameterizedTest
  @CsvSource({
    "valid/STALLED valid/VALID, true, true",
    "valid/STALLED valid/STALLED, true, false",
    "valid/STALLED invalid/VALID, true, false",
    "valid/STALLED, false, true",
    "invalid/STALLED, true, false",
    "unknown/STALLED, true, false",
    "throws/STALLED, true, false",
    "valid/UNKNOWN, true, false",
    "valid/INVALID, true, false",
    "interrupted/STALLED valid/VALID, false, true",
    "interrupted/STALLED interrupted/STALLED, false, false",
    "interrupted/INVALID, false, false",
  })
  void onlyAStallEarnsARerunAndOnlyOne(String script, boolean requiresLiveness, boolean passes) {
    assertEquals(passes, run(script, requiresLiveness), kit::err);
    assertEquals(script.split(" ", -1).length, directories.size());
  }

  @Test
  void bothAttemptsAreRecordedAndTheFirstKeepsItsFiles() {
    assertTrue(run("valid/STALLED valid/VALID", true));
    assertEquals(
        List.of("a host stall of 5.0 s can explain that writes failed", "scripted"),
        ResultsFile.read(files().results()).stream()
            .map(line -> line.outcome().details().get("liveness_because"))
            .toList());
    assertEquals(List.of(true, false), directories.stream().map(Files::exists).toList());
    assertTrue(kit.err().contains("because of a stall; running the seed once more"), kit::err);
    assertTrue(kit.err().contains("noise: 1 stall; longest lag 5000 ms on the host"), kit::err);
  }

  @Test
  void aSeedIsNotDoneUntilItsRerunHasEnded() throws IOException {
    assertTrue(run("valid/STALLED valid/VALID", true));
    Path results = files().results();
    Files.write(results, Files.readAllLines(results).subList(0, 1));
    SeedRunner resumed = runner("valid/VALID", true);
    LabStatus status = LabStatus.of(resumed.lab(), files()).orElseThrow();
    assertEquals(List.of(), status.objections());
    assertEquals("ended early", status.state());
    assertTrue(new LabRun(resumed, files(), kit.terminal(), false).run(new Seeds(1, 1), true));
    assertEquals(3, directories.size());
  }

  @Test
  void aShortRunIsRerunToo() throws IOException {
    assertTrue(
        new ShortRun(
                runner("valid/STALLED valid/VALID", true), kit.terminal(), false, ShortRun.LIMIT)
            .run(1));
    assertEquals(List.of(true, false), directories.stream().map(Files::exists).toList());
    Files.delete(directories.get(0));
    assertTrue(kit.err().contains(" --short --seed 1 --require-liveness"), kit.err());
  }
}

package io.capstan.jepsen.analyze;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Durations;
import io.capstan.client.shell.output.Json;
import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.checker.linear.Linearizability;
import io.capstan.jepsen.checker.model.Specs;
import io.capstan.jepsen.history.Format;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.HistoryReader;
import io.capstan.jepsen.report.Report;
import io.capstan.jepsen.report.TextReport;
import io.capstan.jepsen.run.RunDirectory;
import io.capstan.jepsen.run.RunResult;
import io.capstan.runtime.Ticker;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv jepsen analyze} command, which checks a stored run or history. */
@Command(
    name = "analyze",
    description = {
      "Repeats the checks of a stored kv jepsen run, or checks whether each key of any other",
      "recorded history is linearizable."
    },
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:VALID: every guarantee held, or every key is linearizable",
      "1:INVALID: a guarantee was violated, or a key is not linearizable",
      "2:invalid command line or input",
      "4:UNKNOWN: too few operations, or a checker limit was reached",
    },
    footer = {
      "%nExamples:",
      "  kv jepsen analyze jepsen-runs/latest",
      "  kv jepsen analyze history.jsonl",
      "  kv jepsen analyze etcd.log --model cas-register --json",
      "%nA run directory, or the history.jsonl inside it, is checked against the guarantees of the",
      "run. A standalone history with several lanes, such as that of a killed run, is checked",
      "lane by lane for linearizability, regardless of what each lane guarantees.",
      "%nFormats: capstan (recorded by kv jepsen), edn and json (Jepsen, Knossos, Porcupine's",
      "key-value tests, jepsen-in-java), log (jepsen.util). By default, the format is detected"
          + " from",
      "the start of the file, and the model from the operations.",
      "%nA read that returned nil is ignored, unless the initial value is nil."
    })
final class AnalyzeCommand implements Callable<Integer> {
  private final Terminal terminal;

  @Parameters(paramLabel = "RUN|HISTORY", description = "A run directory or a history file.")
  private Path file = Path.of("");

  @Option(
      names = "--model",
      paramLabel = "M",
      description = "register, cas-register, kv, mutex, counter, set or list-append.")
  private @Nullable String model;

  @Option(names = "--format", paramLabel = "F", description = "One of ${COMPLETION-CANDIDATES}.")
  private @Nullable Format format;

  @Option(
      names = "--initial",
      paramLabel = "VALUE",
      description =
          "Initial value of registers and keys, or nil for none. Default: 0; the empty string for"
              + " kv; nil for the capstan and log formats.")
  private @Nullable String initial;

  @Option(
      names = "--time",
      paramLabel = "TIME",
      converter = Durations.class,
      defaultValue = "60s",
      description = "Time limit for the check. Default: ${DEFAULT-VALUE}.")
  private Duration time = Duration.ofMinutes(1);

  @Option(names = "--json", description = "Prints one JSON object.")
  private boolean json;

  AnalyzeCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    if (isStoredRun()) {
      return run(RunFiles.directory(Files.isDirectory(file) ? file : file.resolveSibling("")));
    }
    AnalysisResult found =
        InputFile.read(file, "specify a complete, readable history", this::analyze);
    if (json) {
      Json.print(terminal.out(), found::write);
    } else {
      found.print(terminal.out());
    }
    return Exits.of(found.verdict().kind());
  }

  private boolean isStoredRun() {
    boolean foreign = model != null || format != null || initial != null;
    if (Files.isDirectory(file)) {
      if (foreign) {
        throw CommandFailed.usage(
            file + " is a run directory, which defines its own checks",
            "omit --model, --format and --initial");
      }
      return true;
    }
    RunDirectory parent = new RunDirectory(file.resolveSibling(""));
    return !foreign && file.endsWith(parent.history().getFileName()) && parent.isComplete();
  }

  private int run(RunDirectory directory) {
    RunResult result = RunFiles.read(directory).result(bounds());
    if (json) {
      terminal.out().print(Report.json(result, StoreFlags.Carried.replay(directory)));
    } else {
      TextReport.print(result, terminal.out(), terminal.colours());
    }
    return Exits.of(result.verdict().kind());
  }

  private AnalysisResult analyze(BufferedReader in) throws IOException {
    Format inputFormat = format == null ? HistoryReader.guess(in) : format;
    History history = HistoryReader.read(in, inputFormat);
    Map<String, History> lanes =
        inputFormat == Format.CAPSTAN ? LaneAnalyses.lanes(history) : Map.of();
    Bounds bounds = bounds().together();
    if (lanes.size() < 2) {
      return analyze(history, inputFormat, bounds);
    }
    var unused = history.operations();
    Map<String, Analysis> found = new LinkedHashMap<>();
    lanes.forEach((lane, part) -> found.put(lane, analyze(part, inputFormat, bounds)));
    return new LaneAnalyses(found);
  }

  private Analysis analyze(History history, Format inputFormat, Bounds bounds) {
    String name = model == null ? Specs.guess(history) : model;
    if (!Specs.NAMES.contains(name)) {
      throw CommandFailed.usage(
          "unknown model \"" + name + "\"", "choose one of " + String.join(", ", Specs.NAMES));
    }
    String initialValue = initial == null ? Specs.usualInitial(name, inputFormat) : initial;
    var spec = Specs.named(name, "nil".equals(initialValue) ? null : initialValue);
    return new Analysis(history, inputFormat, name, Linearizability.check(history, spec, bounds));
  }

  private Bounds bounds() {
    return Bounds.within(Runtime.getRuntime().maxMemory(), time, Ticker.system());
  }
}

package io.capstan.jepsen.analyze;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Durations;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.checker.linear.Linearizability;
import io.capstan.jepsen.checker.model.Specs;
import io.capstan.jepsen.checker.transaction.Anomaly;
import io.capstan.jepsen.history.Format;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.HistoryReader;
import io.capstan.jepsen.report.AnomalyReport;
import io.capstan.jepsen.report.Report;
import io.capstan.jepsen.report.TextReport;
import io.capstan.jepsen.run.RunDirectory;
import io.capstan.jepsen.run.RunResult;
import io.capstan.runtime.Ticker;
import io.capstan.util.JsonWriter;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv jepsen analyze} command, which checks a stored run or history. */
@Command(
    name = "analyze",
    description = {
      "Repeats the checks of a stored kv jepsen run, or checks any other recorded history:"
          + " single keys for linearizability, and transactions for serializability."
    },
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:VALID: every guarantee held",
      "1:INVALID: a guarantee was violated",
      "2:invalid command line or input",
      "4:UNKNOWN: too few operations, or a checker limit was reached",
    },
    footer = {
      "%nExamples:",
      "  kv jepsen analyze jepsen-runs/latest",
      "  kv jepsen analyze history.jsonl",
      "  kv jepsen analyze etcd.log --model cas-register --json",
      "  kv jepsen analyze elle.edn --model list-append --html cycles.html",
      "  kv jepsen analyze bank.json --model bank --total 100",
      "%nA run directory, or the history.jsonl inside it, is checked against the guarantees of the",
      "run. A standalone history with several lanes, such as that of a killed run, is checked",
      "lane by lane, regardless of what each lane guarantees.",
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
      description =
          "register, cas-register, kv, mutex, counter or set; for transactions,"
              + " list-append, rw-register, multi-register, bank or orders.")
  private @Nullable String model;

  @Option(names = "--format", paramLabel = "F", description = "One of ${COMPLETION-CANDIDATES}.")
  private @Nullable Format format;

  @Option(
      names = "--initial",
      paramLabel = "VALUE",
      description =
          "Initial value of registers and keys, or nil for none. Default: 0; the empty string for"
              + " kv; nil for rw-register, and for the capstan and log formats.")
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

  @Option(
      names = "--html",
      paramLabel = "FILE",
      description = "Writes the verdict, and a picture of each dependency cycle, to a new file.")
  private @Nullable Path html;

  @Mixin private final TransactionFlags transactions = new TransactionFlags();
  @Mixin private final LivenessFlag liveness = new LivenessFlag();

  AnalyzeCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    if (isStoredRun()) {
      return run(RunFiles.directory(Files.isDirectory(file) ? file : file.resolveSibling("")));
    }
    if (liveness.isSet()) {
      throw CommandFailed.usage(
          "--require-liveness needs the fault timeline of a run, which " + file + " does not have",
          "specify a run directory");
    }
    AnalysisResult found =
        InputFile.read(file, "specify a complete, readable history", this::analyze);
    writeHtml(found.verdict(), found.anomalies());
    if (json) {
      JsonWriter.print(terminal.out(), found::write);
    } else {
      found.print(terminal.out());
    }
    return Exits.of(found.verdict().kind());
  }

  private void writeHtml(Verdict verdict, List<Anomaly> anomalies) {
    if (html == null) {
      return;
    }
    try {
      Files.writeString(
          html,
          new AnomalyReport(anomalies).page(file.toString(), verdict),
          StandardOpenOption.CREATE_NEW);
    } catch (FileAlreadyExistsException e) {
      throw CommandFailed.usage(html + " already exists", "remove it, or give --html another name");
    } catch (IOException e) {
      throw CommandFailed.usage(
          "cannot write " + html + ": " + e, "give --html a file in a writable directory");
    }
  }

  private boolean isStoredRun() {
    boolean foreign = model != null || format != null || initial != null || transactions.areSet();
    if (Files.isDirectory(file)) {
      if (foreign) {
        throw CommandFailed.usage(
            file + " is a run directory, which defines its own checks",
            "omit --model, --format and --initial, and the options for transactions");
      }
      return true;
    }
    RunDirectory parent = new RunDirectory(file.resolveSibling(""));
    return !foreign && file.endsWith(parent.history().getFileName()) && parent.isComplete();
  }

  private int run(RunDirectory directory) {
    RunResult result = RunFiles.read(directory).result(bounds());
    writeHtml(
        result.verdict(),
        result.lanes().stream().flatMap(lane -> lane.judgement().anomalies().stream()).toList());
    if (json) {
      terminal.out().print(Report.json(result, StoreFlags.CompletedRun.replayCommand(directory)));
    } else {
      TextReport.print(result, terminal.out(), terminal.colours());
    }
    return liveness.exitCode(result, terminal);
  }

  private AnalysisResult analyze(BufferedReader in) throws IOException {
    Format inputFormat = format == null ? HistoryReader.guess(in) : format;
    History history = HistoryReader.read(in, inputFormat);
    Map<String, History> lanes =
        inputFormat == Format.CAPSTAN ? LaneAnalyses.lanes(history) : Map.of();
    Bounds bounds = bounds().withSharedDeadline();
    if (lanes.size() < 2) {
      return analyze(history, inputFormat, bounds);
    }
    var unused = history.operations();
    Map<String, LaneResult> found = new LinkedHashMap<>();
    lanes.forEach((lane, part) -> found.put(lane, analyze(part, inputFormat, bounds)));
    return new LaneAnalyses(found);
  }

  private LaneResult analyze(History history, Format inputFormat, Bounds bounds) {
    String name = model == null ? TransactionFlags.inferModel(history) : model;
    if (transactions.applyTo(name, history)) {
      return transactions.analyze(history, inputFormat, name, initial, bounds, json);
    }
    if (!Specs.NAMES.contains(name)) {
      throw CommandFailed.usage(
          "unknown model \"" + name + "\"",
          "choose one of "
              + Stream.concat(Specs.NAMES.stream(), TransactionFlags.MODELS.stream())
                  .distinct()
                  .collect(Collectors.joining(", ")));
    }
    String initialValue = initial == null ? Specs.usualInitial(name, inputFormat) : initial;
    var spec = Specs.named(name, "nil".equals(initialValue) ? null : initialValue);
    return new Analysis(history, inputFormat, name, Linearizability.check(history, spec, bounds));
  }

  private Bounds bounds() {
    return Bounds.within(Runtime.getRuntime().maxMemory(), time, Ticker.system());
  }
}

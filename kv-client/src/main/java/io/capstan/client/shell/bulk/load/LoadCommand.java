package io.capstan.client.shell.bulk.load;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.RequestOptions;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.bulk.input.Dialect;
import io.capstan.client.shell.bulk.input.Encoding;
import io.capstan.client.shell.bulk.input.Format;
import io.capstan.client.shell.bulk.input.FormatFlags;
import io.capstan.client.shell.bulk.input.NormalizedInput;
import io.capstan.client.shell.bulk.input.Preamble;
import io.capstan.client.shell.bulk.input.Streams;
import io.capstan.client.shell.bulk.load.Checkpoint.Target;
import io.capstan.client.shell.bulk.mapping.DialectDetector;
import io.capstan.client.shell.bulk.mapping.JsonShape;
import io.capstan.client.shell.bulk.mapping.LoadPlan;
import io.capstan.client.shell.bulk.preview.OptionAdvice;
import io.capstan.client.shell.bulk.preview.Preflight;
import io.capstan.client.shell.bulk.preview.Preview;
import io.capstan.client.shell.data.ConnectionFlags;
import io.capstan.client.shell.data.KeyspaceFlag;
import io.capstan.client.shell.data.QuorumFlag;
import io.capstan.client.shell.output.Bytes;
import io.capstan.client.shell.output.Durations;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Keyspace;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

/** The {@code kv load} command, a resumable bulk import of a CSV, TSV or JSON file. */
@Command(
    name = "load",
    description = "Writes a row for each record of a file; if interrupted, run it again to resume.",
    footer = {
      "%nExamples:",
      "  kv load UnicodeData.txt --format csv --delimiter ';' --quote none --key 0",
      "  kv load users.csv --header --key email --value name -k users",
      "  kv load orders.jsonl --key id --rejects bad.txt --max-rejects 0",
      "  kv load page.json --records data.items --key user.id --value photo --base64 value",
      "  kv load consul.json --from consul",
      "  kv load scan.json --from dynamodb --key customer --key order",
      "  kv load export.csv --header --key id --encoding windows-1252 --dry-run",
      "%nThe file is UTF-8 text unless a byte-order mark or --encoding says otherwise, optionally",
      "gzipped. Blank lines are skipped. A csv or tsv with control characters, or with --encoding",
      "bytes, may hold any bytes. A first line such as sep=; names the delimiter. A field in quotes",
      "may hold delimiters, line ends and doubled quotes (RFC 4180). A json file holds objects or",
      "arrays of objects, in any layout. Binary data is read from NAME_base64, as kv export writes.",
      "%nWhen a key is in the file twice, the later record wins. A record is rejected, with its",
      "position and the reason on standard error, when it has no such column, when its key is empty",
      "or over 4096 bytes or its value over 1 MiB, or when it is malformed. The exit code is 3 when",
      "any record was rejected, in this run or in a run that it resumes, otherwise 0.",
      "%nIn an EVENTUAL keyspace a row is superseded, and not kept, when a write of its key with a",
      "later stamp exists; such rows count as loaded, and are also reported separately.",
      "%nThe checkpoint records which rows are acknowledged. It is written every second and on",
      "Ctrl-C, and removed when the load completes. The next run with the same FILE, cluster,",
      "keyspace and options resumes from it: rows acknowledged since the last checkpoint are put",
      "again, which changes nothing unless others have written them since. A file with another"
          + " size,",
      "beginning or content before that position is refused.",
      "%nA load neither uses nor updates the session of other kv runs."
    })
public final class LoadCommand implements Callable<Integer> {
  private static final int IN_FLIGHT_MAX = 4096;
  private static final String SEE_HELP = "see: kv load --help";

  @Mixin private ConnectionFlags connection = new ConnectionFlags();
  @Mixin private KeyspaceFlag keyspace = new KeyspaceFlag();
  @Mixin private QuorumFlag quorum = new QuorumFlag();
  @Mixin private FormatFlags formats = new FormatFlags();
  @Mixin private MappingFlags mapping = new MappingFlags();
  @Spec private @Nullable CommandSpec spec;

  @Parameters(paramLabel = "FILE", description = "The file; - is standard input.")
  private Path file = Path.of("");

  @Option(
      names = "--skip",
      paramLabel = "N",
      description = "Number of lines to skip before the header or the first row.")
  private long skip;

  @Option(
      names = "--encoding",
      paramLabel = "NAME",
      description =
          "The file's encoding, such as windows-1252; default: UTF-8, or detected from"
              + " the first bytes. The encoding bytes loads the data unchanged.")
  private @Nullable String encoding;

  @Option(names = "--dry-run", description = "Shows the first five rows, and loads none.")
  private boolean dryRun;

  @Option(
      names = "--in-flight",
      paramLabel = "N",
      defaultValue = "1024",
      description = "Maximum rows in flight; default: ${DEFAULT-VALUE}. Also limited to 16 MiB.")
  private int inFlight;

  @Option(
      names = "--checkpoint",
      paramLabel = "PATH",
      description = "The checkpoint file; default: FILE.capstan-load.")
  private @Nullable Path checkpoint;

  @Option(names = "--restart", description = "Ignores the checkpoint and loads from the beginning.")
  private boolean restart;

  @Option(
      names = "--patience",
      paramLabel = "TIME",
      converter = Durations.class,
      defaultValue = "60s",
      description = "How long to retry a row that cannot be written; default: ${DEFAULT-VALUE}.")
  private Duration retryTimeout = Duration.ofMinutes(1);

  @Option(
      names = "--max-rejects",
      paramLabel = "N",
      defaultValue = "100",
      description = "Stops when more lines are rejected; default: ${DEFAULT-VALUE}.")
  private long rejectsMax;

  @Option(
      names = "--rejects",
      paramLabel = "PATH",
      description = "Appends rejected line numbers and reasons to this file.")
  private @Nullable Path rejects;

  @Option(names = "--json", description = "Prints the summary as one JSON object.")
  private boolean json;

  private final Terminal terminal;

  public LoadCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    Format format = mapping.format(formats, file);
    CommandFailed.requireRange("--in-flight", inFlight, 1, IN_FLIGHT_MAX, SEE_HELP);
    CommandFailed.requireRange("--max-rejects", rejectsMax, 0, Long.MAX_VALUE, SEE_HELP);
    try (NormalizedInput source = open(encoding == null ? null : Encoding.named(encoding))) {
      Preamble preamble = Preamble.read(source.channel(), source.start(), skip);
      Preview preview = preview(source, preamble, format);
      return dryRun ? preview.print(terminal).code() : load(source, preamble, preview.plan());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CommandFailed.unavailable("interrupted", "run the same command again to resume");
    } catch (IOException e) {
      throw CommandFailed.usage(
          "a file cannot be used: " + e,
          "fix the problem, then run the same command again to resume");
    }
  }

  /** Completes the plan from the file's content, and prints the findings and warnings. */
  private Preview preview(NormalizedInput source, Preamble preamble, Format format)
      throws IOException {
    FileChannel text = source.channel();
    ParseResult parsed = Objects.requireNonNull(spec).commandLine().getParseResult();
    var advice =
        new OptionAdvice(
            JsonShape.of(text, preamble.rows()), MappingFlags.remainingCommand(file, parsed));
    LoadPlan plan = mapping.plan(format, formats.dialect(format), advice);
    if (!formats.namesDelimiter() && preamble.delimiter().isPresent()) {
      plan = plan.with(new Dialect(preamble.delimiter().get(), plan.dialect().quote()));
    }
    if (!formats.namesDialect()) {
      plan = DialectDetector.fitting(text, preamble.rows(), plan);
    }
    Preview preview = Preview.of(text, preamble.rows(), plan);
    terminal.say(preview.recognised(source.form()));
    Preflight.check(text, preamble.rows(), preview, advice)
        .forEach(warning -> terminal.say("warning: " + Bytes.visible(warning)));
    return preview;
  }

  private NormalizedInput open(@Nullable Encoding named) throws IOException {
    if (Streams.isStandardInput(file)) {
      return NormalizedInput.copy(terminal.in(), named);
    }
    if (Streams.isDevice(file)) {
      try (InputStream stream = Files.newInputStream(file)) {
        return NormalizedInput.copy(stream, named);
      }
    }
    if (!Files.isRegularFile(file)) {
      throw CommandFailed.usage(
          file + (Files.exists(file) ? " is a directory" : " does not exist"),
          "name a file, or - for standard input");
    }
    return NormalizedInput.open(file, named);
  }

  /**
   * Returns the checkpoint file. Standard input and devices have none by default, because resuming
   * requires the same bytes again.
   */
  private CheckpointFile checkpointFile() {
    if (checkpoint != null) {
      return new CheckpointFile(checkpoint);
    }
    return Streams.isStandardInput(file) || Streams.isDevice(file)
        ? CheckpointFile.NONE
        : CheckpointFile.beside(file);
  }

  private int load(NormalizedInput source, Preamble preamble, LoadPlan plan)
      throws IOException, InterruptedException {
    try (CapstanClient client = connection.open(terminal)) {
      long bytes = file.toFile().length();
      AsyncKeyspace rows =
          client
              .keyspaceAsync(keyspace.keyspace())
              .with(RequestOptions.DEFAULT.withQuorum(quorum.quorum()));
      Exit exit = job(plan, target(client, plan)).run(rows, source.channel(), preamble.rows());
      if (file.toFile().length() != bytes) {
        terminal.warn(
            "the file has changed since the load began: load it again when it is complete");
      }
      return exit.code();
    }
  }

  private LoadJob job(LoadPlan plan, Target target) {
    return new LoadJob(
        terminal,
        Ticker.system(),
        plan,
        target,
        checkpointFile(),
        new Loader.Bounds(inFlight, retryTimeout, rejectsMax),
        new LoadJob.Choices(restart, rejects, json));
  }

  private Target target(CapstanClient client, LoadPlan plan) {
    ClusterView view = client.cluster().toCompletableFuture().join();
    String name = keyspace.keyspace();
    Keyspace into =
        view.keyspace(name)
            .orElseThrow(() ->
                CapstanException.of(
                    Failure.KEYSPACE_UNKNOWN, "there is no keyspace \"" + name + "\""));
    return new Target(
        view.clusterId(), view.incarnation(), name, into.getIncarnation(), plan.text());
  }
}

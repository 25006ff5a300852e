package io.capstan.client.shell.bulk.export;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.Level;
import io.capstan.client.Quorum;
import io.capstan.client.RequestOptions;
import io.capstan.client.ScanRange;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.StopSignal;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.bulk.ProgressMeter;
import io.capstan.client.shell.bulk.ProgressMeter.Amount;
import io.capstan.client.shell.bulk.input.Dialect;
import io.capstan.client.shell.bulk.input.Encoding;
import io.capstan.client.shell.bulk.input.Format;
import io.capstan.client.shell.bulk.input.FormatFlags;
import io.capstan.client.shell.bulk.input.NormalizedInput;
import io.capstan.client.shell.data.ConnectionFlags;
import io.capstan.client.shell.data.KeyspaceFlag;
import io.capstan.client.shell.data.LevelFlag;
import io.capstan.client.shell.data.QuorumFlag;
import io.capstan.client.shell.data.SnapshotFlags;
import io.capstan.client.shell.output.Durations;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Mode;
import io.capstan.v1.Region;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv export} command, which writes the rows of a keyspace to a file. */
@Command(
    name = "export",
    description = "Writes the rows of a keyspace in key order, for kv load or another program.",
    footer = {
      "%nExamples:",
      "  kv export rows.csv                        key and value; quotes where they are needed",
      "  kv export -k orders --format jsonl | gzip > orders.jsonl.gz",
      "  kv export accounts.csv --snapshot         all rows as of one instant",
      "  kv export lines.txt --format lines        what was loaded with --value line",
      "  kv export -k copy --verify orders.jsonl   whether another keyspace has the same rows",
      "%nTo read a csv or tsv back: kv load FILE --key 0 --value 1; a jsonl: --key key --value"
          + " value.",
      "In jsonl, bytes that are not UTF-8 go in the members key_base64 and value_base64, and a"
          + " row's",
      "expiry time goes in capstan_expires_at, which kv load honors.",
      "FILE is created or replaced atomically, only when the export is complete.",
      "Without --snapshot, different pages of rows may reflect different points in time.",
      "--verify prints the key of each row that is missing, added or changed, or that expires more",
      "than 10 s earlier or later, and exits with 3 if there are any.",
      "An export does not use the session of other kv runs. By default, a STRONG keyspace",
      "is read at level strong, so each page includes all acknowledged writes; an EVENTUAL one at",
      "its own level, from R replicas of each slice: it has every write that W replicas have",
      "acknowledged, where R + W is more than N, as it is by default. With regions, it reads",
      "a majority in each, unless --quorum says otherwise."
    })
public final class ExportCommand implements Callable<Integer> {
  @Mixin private ConnectionFlags connection = new ConnectionFlags();
  @Mixin private KeyspaceFlag keyspace = new KeyspaceFlag();
  @Mixin private LevelFlag level = new LevelFlag();
  @Mixin private QuorumFlag quorum = new QuorumFlag();
  @Mixin private FormatFlags formats = new FormatFlags();
  @Mixin private SnapshotFlags snapshot = new SnapshotFlags();

  @Parameters(
      arity = "0..1",
      paramLabel = "FILE",
      description =
          "The output file; standard output if - or omitted. Compressed if it ends with .gz.")
  private @Nullable Path file;

  @Option(names = "--prefix", paramLabel = "TEXT", description = "Only keys with this prefix.")
  private String prefix = "";

  @Option(
      names = "--patience",
      paramLabel = "TIME",
      converter = Durations.class,
      defaultValue = "60s",
      description = "How long to retry a page that cannot be read; default: ${DEFAULT-VALUE}.")
  private Duration retryTimeout = Duration.ofMinutes(1);

  @Option(
      names = "--versions",
      description = "Adds the version of each row, as capstan_version; only in jsonl.")
  private boolean versions;

  @Option(
      names = "--escape-formulas",
      description =
          "Prefixes an apostrophe to csv and tsv cells that a spreadsheet would run as formulas.")
  private boolean escapeFormulas;

  @Option(
      names = "--verify",
      description =
          "Writes nothing: compares the rows with FILE, an export of this keyspace or of another.")
  private boolean verify;

  private final Terminal terminal;
  private final Ticker ticker = Ticker.system();

  public ExportCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    Format format = formats.format(file);
    if (format == Format.JSON) {
      throw CommandFailed.usage(
          "an export is not written as one JSON document",
          "give --format jsonl, for one object per line");
    }
    if (versions && format != Format.JSONL) {
      throw CommandFailed.usage("a " + format + " has no versions", "add --format jsonl");
    }
    if (escapeFormulas && (verify || !format.isDelimited())) {
      throw CommandFailed.usage(
          "--escape-formulas applies only when writing csv or tsv",
          verify ? "verify an export that was made without it" : "add --format csv");
    }
    try {
      return (verify ? compare(format) : export(format)).code();
    } catch (IOException e) {
      throw CommandFailed.usage("cannot read " + file + ": " + e, "name an earlier export");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw CommandFailed.unavailable("interrupted", "run it again");
    }
  }

  private Exit export(Format format) throws IOException, InterruptedException {
    RowWriter writer = writer(format);
    return read((rows, pages, meter) -> new ExportJob(terminal, pages, meter, writer).to(file));
  }

  private RowWriter writer(Format format) {
    if (versions) {
      return new RowWriter.JsonLines(true);
    }
    Dialect dialect = formats.dialect(format);
    return escapeFormulas
        ? new DelimitedWriter(dialect, escapeFormulas)
        : RowWriter.of(format, dialect);
  }

  private Exit compare(Format format) throws IOException, InterruptedException {
    if (file == null || !Files.isRegularFile(file)) {
      throw CommandFailed.usage(
          file == null ? "--verify needs a file to compare with" : "there is no file " + file,
          "name an earlier export");
    }
    var plan = ExportVerifier.plan(format, formats.dialect(format));
    try (NormalizedInput export = NormalizedInput.open(file, Encoding.BYTES)) {
      return read((rows, pages, meter) -> {
        InstantSource clock = rows.clusterClock().toCompletableFuture().join();
        var comparison = ExportVerifier.with(export, plan, clock, terminal);
        return new ExportJob(terminal, pages, meter, comparison).compare(comparison);
      });
    }
  }

  private interface Job {
    Exit run(AsyncKeyspace rows, Pages pages, ProgressMeter meter)
        throws IOException, InterruptedException;
  }

  private Exit read(Job job) throws IOException, InterruptedException {
    try (CapstanClient client = connection.open(terminal);
        var stop = new StopSignal();
        var meter = new ProgressMeter(terminal, ticker, Amount.NOTHING, 0)) {
      // Fail fast if the cluster is unreachable, instead of retrying for --patience.
      ClusterView cluster = client.cluster().toCompletableFuture().join();
      if (!verify
          && cluster.keyspace(keyspace.keyspace()).filter(each -> each.hasHistory()).isPresent()) {
        terminal.warn(
            "an export does not include revisions or leases: once loaded, rows that had a lease are"
                + " permanent");
      }
      Quorum chosen = quorum(cluster);
      String hint =
          chosen == quorum.quorum()
              ? ""
              : "; to export without a region that is down, add --quorum majority or local-majority";
      AsyncKeyspace rows =
          client
              .keyspaceAsync(keyspace.keyspace())
              .with(RequestOptions.DEFAULT.withLevel(level(cluster)).withQuorum(chosen));
      try (var open =
          snapshot.open(rows, ScanRange.prefix(prefix.getBytes(StandardCharsets.UTF_8)))) {
        String retrying = "kv: retrying for up to " + retryTimeout.toSeconds() + " s: ";
        var pages =
            new Pages(
                open.scanner(),
                retryTimeout,
                ticker,
                stop::asked,
                why -> meter.say(retrying + why.getMessage() + hint));
        return job.run(rows, pages, meter);
      }
    }
  }

  /** Returns the read quorum, which by default overlaps the local majorities of all regions. */
  private Quorum quorum(ClusterView cluster) {
    Quorum asked = quorum.quorum();
    List<Region> regions = cluster.toProto().getRegionsList();
    var source =
        cluster
            .keyspace(keyspace.keyspace())
            .filter(
                found -> found.getMode() == Mode.MODE_EVENTUAL && !found.getLinearizableRegister());
    if (source.isEmpty() || regions.size() < 2 || regions.stream().allMatch(Region::getFilling)) {
      return asked;
    }
    if (asked == Quorum.KEYSPACE_DEFAULT) {
      return source.get().getOptions().getReadQuorum() == Quorum.ALL.proto()
          ? asked
          : Quorum.EACH_MAJORITY;
    }
    if (asked != Quorum.ALL && asked != Quorum.EACH_MAJORITY) {
      terminal.warn("this quorum skips regions, so writes that only one region has may be missing");
    }
    return asked;
  }

  /**
   * Returns the read level. An export has no session, so STRONG keyspaces default to STRONG reads
   * in order to include all acknowledged writes.
   */
  private Level level(ClusterView cluster) {
    boolean strong =
        cluster
            .keyspace(keyspace.keyspace())
            .filter(found -> found.getMode() == Mode.MODE_STRONG)
            .isPresent();
    boolean chosen = !level.level().equals(Level.KEYSPACE_DEFAULT);
    return strong && !chosen ? Level.STRONG : level.level();
  }
}

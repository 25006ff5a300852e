package io.capstan.client.shell.data;

import com.google.protobuf.ByteString;
import io.capstan.client.Keyspace;
import io.capstan.client.Watches;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.StopSignal;
import io.capstan.client.shell.Terminal;
import io.capstan.error.CapstanException;
import io.capstan.ring.KeyRanges;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Change;
import io.capstan.v1.KeyRange;
import io.capstan.v1.WatchPosition;
import io.capstan.watch.WatchPositions;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv watch} command, which prints changes as they happen. */
@Command(
    name = "watch",
    description = "Prints changes as they happen, until Ctrl-C.",
    footer = {
      "%nExamples:",
      "  kv watch -k config                   every change",
      "  kv watch -k config flags/ --prefix   those of keys that begin with flags/",
      "  kv watch -k config leader --from 1   the retained history of one key",
      "  kv watch -k orders --scan --json     the existing rows, and then their changes",
      "  kv watch -k orders --previous        each change with the value that it replaced",
      "%nA STRONG keyspace needs --feed or --history. With a feed, each line is TIME, CAUSE, KEY, VALUE",
      "and TRANSACTION, with tabs between them. CAUSE is put, delete, expiry, touch or existing.",
      "With history, lines begin with the shard's revision instead. An EVENTUAL keyspace reports",
      "changes as replicas merge them, and lines begin with the version.",
      "%nWith --previous, a column after VALUE has 'was OLD', 'new' if there was no row, or 'unknown'",
      "for an existing row and for a change from before the feed recorded previous values."
    })
public final class WatchCommand implements Callable<Integer> {
  private static final long STOP_CHECK_MILLIS = 200;

  @Mixin private RequestFlags request = new RequestFlags();
  @Mixin private KeyForm form = new KeyForm();

  @Parameters(arity = "0..1", paramLabel = "KEY", description = "Only this key; default: all.")
  private @Nullable String key;

  @Option(names = "--prefix", description = "All keys that begin with KEY.")
  private boolean prefix;

  @Option(
      names = "--from",
      paramLabel = "REVISION",
      description = "The first revision to print, in a keyspace with history; default: the next.")
  private @Nullable Long from;

  @Option(names = "--scan", description = "Prints the existing rows first.")
  private boolean scan;

  @Option(names = "--oldest", description = "Starts at the oldest retained change.")
  private boolean oldest;

  @Option(
      names = "--bookmark",
      paramLabel = "BOOKMARK",
      description = "Resumes an earlier watch. With --json, each line has a bookmark.")
  private @Nullable String bookmark;

  @Option(
      names = "--previous",
      description =
          "Also prints the value that each change replaced. Needs --feed-previous or --history.")
  private boolean previous;

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Exits after N changes; default: no limit.")
  private long limit;

  private final Terminal terminal;

  /** Callbacks from the per-shard watches, to be run on the command's thread. */
  private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();

  private WatchPosition reached = WatchPosition.getDefaultInstance();
  private long printed;
  private @Nullable CapstanException failure;

  public WatchCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    if (limit < 0 || (from != null && from < 1)) {
      throw CommandFailed.usage(
          "--from must be at least 1, and --limit must not be negative", "give a higher number");
    }
    if (Stream.of(from != null, scan, oldest, bookmark != null).filter(given -> given).count()
        > 1) {
      throw CommandFailed.usage(
          "--from, --scan, --oldest and --bookmark exclude each other",
          "give only one; a bookmark also resumes an unfinished scan");
    }
    if (bookmark != null) {
      reached =
          WatchPositions.parse(bookmark)
              .orElseThrow(() ->
                  CommandFailed.usage(
                      "--bookmark is malformed",
                      "pass the whole bookmark that an earlier watch printed"));
    }
    return request.run(terminal, this::watch);
  }

  private int watch(Keyspace rows) {
    ByteString start = key == null ? ByteString.EMPTY : ByteString.copyFrom(form.bytes(key));
    KeyRange keys = key == null || prefix ? KeyRanges.prefix(start) : KeyRanges.one(start);
    Watches watches = previous ? rows.async().watches().withPrevious() : rows.async().watches();
    try (StopSignal signal = new StopSignal()) {
      Printer printer = new Printer(signal);
      watches.watch(keys, () -> start(watches, keys), tasks::add).subscribe(printer);
      printer.run();
    }
    if (failure != null) {
      throw failure;
    }
    return Exit.OK.code();
  }

  private CompletionStage<WatchPosition> start(Watches watches, KeyRange keys) {
    if (bookmark != null) {
      return CompletableFuture.completedFuture(reached);
    }
    if (from != null) {
      return watches.before(keys, from);
    }
    if (scan) {
      return watches.scan(keys);
    }
    return oldest ? watches.oldest(keys) : watches.now(keys);
  }

  private void print(Watches.Page page, int index) {
    Change change = page.changes().get(index);
    if (request.json()) {
      WatchPosition after = page.after(index + 1, reached);
      JsonWriter.print(terminal.out(), json -> ChangeLines.json(json, page.shard(), change, after));
    } else {
      terminal.out().print(ChangeLines.text(change, previous));
    }
    printed++;
  }

  private void moveTo(WatchPosition next) {
    if (WatchPositions.isScanning(reached) && !WatchPositions.isScanning(next)) {
      if (request.json()) {
        JsonWriter.print(
            terminal.out(),
            json -> json.field("scanned", true).field("bookmark", WatchPositions.format(next)));
      } else if (!terminal.out().checkError()) { // flushes
        terminal.say("the scan is complete; changes follow");
      }
    }
    reached = next;
  }

  /** A subscriber that prints changes. Runs on the command's thread. */
  private final class Printer implements Flow.Subscriber<Watches.Page> {
    private final StopSignal signal;
    private Flow.@Nullable Subscription subscription;
    private boolean receivedPage;

    Printer(StopSignal signal) {
      this.signal = signal;
    }

    void run() {
      try {
        while (wantsMore() && !terminal.out().checkError()) {
          Runnable task = tasks.poll(STOP_CHECK_MILLIS, TimeUnit.MILLISECONDS);
          if (task != null) {
            task.run();
          }
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      boolean flushed = !terminal.out().checkError();
      if (flushed && failure == null && reached.hasFeed() && !request.json()) {
        terminal.say("to resume: --bookmark " + WatchPositions.format(reached));
      }
    }

    private boolean wantsMore() {
      return failure == null && (limit == 0 || printed < limit) && !signal.asked();
    }

    @Override
    public void onSubscribe(Flow.Subscription given) {
      subscription = given;
      given.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(Watches.Page page) {
      if (!receivedPage && page.next().getNodesCount() > 0) {
        terminal.say(
            "EVENTUAL keyspace: changes are reported as replicas merge them; a change that is"
                + " overwritten first may be skipped");
      }
      receivedPage = true;
      int count = 0;
      while (count < page.changes().size() && wantsMore()) {
        print(page, count++);
      }
      moveTo(page.after(count, reached));
      if ((terminal.out().checkError() || !wantsMore()) && subscription != null) {
        subscription.cancel();
      }
    }

    @Override
    public void onError(Throwable thrown) {
      failure = CapstanException.from(thrown);
    }

    @Override
    public void onComplete() {}
  }
}

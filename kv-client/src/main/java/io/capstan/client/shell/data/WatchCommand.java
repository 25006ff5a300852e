package io.capstan.client.shell.data;

import com.google.protobuf.ByteString;
import io.capstan.client.Keyspace;
import io.capstan.client.Watches;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Bytes;
import io.capstan.error.CapstanException;
import io.capstan.ring.KeyRanges;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Change;
import io.capstan.v1.KeyRange;
import java.util.HexFormat;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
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
      "%nEach line is REVISION, put or delete, KEY and VALUE, with tabs between them. A STRONG",
      "keyspace needs --history; each shard counts its own revisions, and keeps their order. An",
      "EVENTUAL keyspace reports changes as replicas merge them, with the version as REVISION."
    })
public final class WatchCommand implements Callable<Integer> {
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

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Exits after N changes; default: no limit.")
  private long limit;

  private final Terminal terminal;

  /** Callbacks from the per-shard watches, to be run on the command's thread. */
  private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();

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
    return request.run(terminal, this::watch);
  }

  private int watch(Keyspace rows) {
    ByteString start = key == null ? ByteString.EMPTY : ByteString.copyFrom(form.bytes(key));
    KeyRange keys = key == null || prefix ? KeyRanges.prefix(start) : KeyRanges.one(start);
    Watches watches = rows.async().watches();
    Long first = from;
    watches
        .watch(
            keys, () -> first == null ? watches.now(keys) : watches.before(keys, first), tasks::add)
        .subscribe(new Printer());
    try {
      while (wantsMore() && !terminal.out().checkError()) {
        tasks.take().run();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      var unused = terminal.out().checkError(); // flushes
    }
    if (failure != null) {
      throw failure;
    }
    return Exit.OK.code();
  }

  private boolean wantsMore() {
    return failure == null && (limit == 0 || printed < limit);
  }

  private void print(int shard, Change change) {
    String kind = change.hasAfter() ? "put" : "delete";
    byte[] changed = change.getKey().toByteArray();
    byte[] value = change.getAfter().getValue().toByteArray();
    String version = HexFormat.of().formatHex(change.getVersion().toByteArray());
    if (!request.json()) {
      terminal
          .out()
          .print(
              "%s\t%s\t%s%s\n"
                  .formatted(
                      version.isEmpty() ? Long.toString(change.getRevision()) : version,
                      kind,
                      Bytes.visible(changed),
                      change.hasAfter() ? "\t" + Bytes.visible(value) : ""));
      return;
    }
    JsonWriter.print(
        terminal.out(),
        json -> {
          if (version.isEmpty()) {
            json.field("shard", shard).field("revision", change.getRevision());
          } else {
            json.field("version", version);
          }
          json.field("change", kind).bytes("key", changed);
          if (change.hasAfter()) {
            json.bytes("value", value);
          }
        });
  }

  /** A subscriber that prints changes. Runs on the command's thread. */
  private final class Printer implements Flow.Subscriber<Watches.Page> {
    private Flow.@Nullable Subscription subscription;
    private boolean receivedPage;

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
      for (Change change : page.changes()) {
        if (wantsMore()) {
          print(page.shard(), change);
          printed++;
        }
      }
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

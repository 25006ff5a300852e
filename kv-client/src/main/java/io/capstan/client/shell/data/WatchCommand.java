package io.capstan.client.shell.data;

import com.google.protobuf.ByteString;
import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.ShardHistory;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Bytes;
import io.capstan.client.shell.output.Json;
import io.capstan.error.CapstanException;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.Change;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.ReadChanges;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code kv watch}: prints changes as they happen. */
@Command(
    name = "watch",
    description = "Prints changes as they happen, in a keyspace with history, until Ctrl-C.",
    footer = {
      "%nExamples:",
      "  kv watch -k config                   every change",
      "  kv watch -k config flags/ --prefix   those of keys that begin with flags/",
      "  kv watch -k config leader --from 1   all that is kept of one key",
      "%nEach line is REVISION, put or delete, KEY and VALUE, with tabs between them. Changes of one",
      "shard come in their order; each shard counts its own revisions."
    })
public final class WatchCommand implements Callable<Integer> {
  @Mixin private RequestFlags request;
  @Mixin private KeyForm form;

  @Parameters(arity = "0..1", paramLabel = "KEY", description = "Only this key: all.")
  private @Nullable String key;

  @Option(names = "--prefix", description = "All keys that begin with KEY.")
  private boolean prefix;

  @Option(
      names = "--from",
      paramLabel = "REVISION",
      description = "The first one wanted: the next.")
  private @Nullable Long from;

  @Option(names = "--limit", paramLabel = "N", description = "Ends after so many changes: never.")
  private long limit;

  private final Terminal terminal;

  /** What the shards' watches have for this command's thread to do. */
  private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();

  private long printed;
  private @Nullable CapstanException failure;

  public WatchCommand(Terminal terminal) {
    this.terminal = terminal;
    this.request = new RequestFlags();
    this.form = new KeyForm();
  }

  @Override
  public Integer call() {
    if (limit < 0 || (from != null && from < 1)) {
      throw CommandFailed.usage("--limit and --from count from 1", "give a higher number");
    }
    return request.run(terminal, this::watch);
  }

  private int watch(Keyspace rows) {
    byte[] bytes = key == null ? new byte[0] : form.bytes(key);
    boolean one = key != null && !prefix;
    List<ShardHistory> shards =
        one
            ? List.of(rows.async().historyOf(bytes).toCompletableFuture().join())
            : rows.async().histories().toCompletableFuture().join();
    ByteString start = ByteString.copyFrom(bytes);
    ReadChanges.Builder first =
        ReadChanges.newBuilder().setKeys(one ? KeyRanges.one(start) : KeyRanges.prefix(start));
    if (from != null) {
      if (from > 1 && shards.size() > 1) {
        throw CommandFailed.usage(
            "each of the %d shards counts its own revisions".formatted(shards.size()),
            "watch one key, or leave --from out, or give --from 1");
      }
      first.getFromBuilder().setRevision(from);
    }
    boolean usualLevel = rows.async().options().level().equals(Level.KEYSPACE_DEFAULT);
    for (ShardHistory shard : shards) {
      // At the leader: a replica that is cut off would tell of no changes, and not say why.
      (usualLevel ? shard.at(Level.STRONG) : shard)
          .watch(first.build(), tasks::add)
          .subscribe(new Printer(shard.shard()));
    }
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
    if (!request.json()) {
      terminal
          .out()
          .print(
              "%d\t%s\t%s%s\n"
                  .formatted(
                      change.getRevision(),
                      kind,
                      Bytes.visible(changed),
                      change.hasAfter() ? "\t" + Bytes.visible(value) : ""));
      return;
    }
    Json.print(
        terminal.out(),
        json -> {
          json.writeNumberField("shard", shard);
          json.writeNumberField("revision", change.getRevision());
          json.writeStringField("change", kind);
          Json.bytesField(json, "key", changed);
          if (change.hasAfter()) {
            Json.bytesField(json, "value", value);
          }
        });
  }

  /** Prints the changes of one shard, on the command's thread. */
  private final class Printer implements Flow.Subscriber<ChangesResult> {
    private final int shard;

    Printer(int shard) {
      this.shard = shard;
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(ChangesResult page) {
      for (Change change : page.getChangesList()) {
        if (wantsMore()) {
          print(shard, change);
          printed++;
        }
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

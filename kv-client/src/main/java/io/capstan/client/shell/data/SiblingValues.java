package io.capstan.client.shell.data;

import static io.capstan.client.shell.data.CollectionCommand.await;

import com.google.protobuf.ByteString;
import io.capstan.client.Answer;
import io.capstan.client.Keyspace;
import io.capstan.client.Row;
import io.capstan.client.Value;
import io.capstan.client.WriteResult;
import io.capstan.client.merge.AsyncCounters;
import io.capstan.client.merge.AsyncMaps;
import io.capstan.client.merge.AsyncSets;
import io.capstan.client.merge.AsyncSiblings;
import io.capstan.client.merge.Seen;
import io.capstan.client.merge.Siblings;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Bytes;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.PartKey;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** The implementation of the single-key commands for keyspaces with siblings. */
record SiblingValues(Terminal terminal, boolean json, Keyspace rows) {
  /** The {@code --seen} value for a put that replaces no siblings. */
  private static final String NOTHING = "none";

  static boolean areIn(Keyspace rows) {
    return await(rows.async().described()).filter(keyspace -> keyspace.getSiblings()).isPresent();
  }

  /** Prints a scanned row with its internal part key converted to the user-visible key. */
  static void printScanned(RowPrinter printer, Row row) {
    PartKey.parse(ByteString.copyFrom(row.key()))
        .ifPresentOrElse(
            part ->
                printer.print(
                    new Row(shown(part), row.value(), row.version(), row.expiresAt()),
                    part.key().size()),
            () -> printer.print(row));
  }

  private static byte[] shown(PartKey part) {
    boolean named = part.kind() == PartKey.Kind.FIELD || part.kind() == PartKey.Kind.ELEMENT;
    return (named
            ? part.key().concat(ByteString.copyFromUtf8("/")).concat(part.name())
            : part.key())
        .toByteArray();
  }

  int get(String key, byte[] bytes) {
    Siblings found = await(siblings().get(bytes));
    if (found.values().isEmpty()) {
      Collections others = collections(bytes);
      if (!others.areEmpty()) {
        return print(bytes, others);
      }
    }
    var answers = new Answers(terminal, json);
    answers.print(
        found.receipts(),
        fields -> {
          fields
              .bytes("key", bytes)
              .field("found", !found.values().isEmpty())
              .objects(
                  "siblings",
                  found.values(),
                  (item, value) -> {
                    item.bytes("value", value.bytes()).field("version", Bytes.hex(value.version()));
                    if (value.expiresAt().isPresent()) {
                      item.field("expires_at", value.expiresAt().get().toString());
                    }
                  });
          fields.field("seen", text(found.seen()));
        },
        () -> print(key, found, answers));
    return (found.values().isEmpty() ? Exit.NOT_FOUND : Exit.OK).code();
  }

  /** The CRDT set, map and counter stored under a key. */
  private record Collections(Set<ByteString> set, Map<ByteString, Value> map, long counter) {
    boolean areEmpty() {
      return set.isEmpty() && map.isEmpty() && counter == 0;
    }
  }

  private Collections collections(byte[] key) {
    return new Collections(
        await(new AsyncSets(rows.async()).get(key)).value(),
        await(new AsyncMaps(rows.async()).get(key)).value(),
        await(new AsyncCounters(rows.async()).get(key)).value());
  }

  private int print(byte[] key, Collections found) {
    var answers = new Answers(terminal, json);
    answers.print(
        List.of(),
        fields -> {
          fields.bytes("key", key).field("found", true);
          CollectionOutput.writeElements(fields, found.set());
          CollectionOutput.writeFields(fields, found.map());
          fields.field("counter", found.counter());
        },
        () -> {
          CollectionOutput.printElements(terminal, found.set());
          CollectionOutput.printFields(terminal, found.map());
          if (found.counter() != 0) {
            answers.line(Long.toString(found.counter()));
          }
        });
    return Exit.OK.code();
  }

  private static String text(Seen seen) {
    return seen.ids().isEmpty() ? NOTHING : seen.text();
  }

  private void print(String key, Siblings found, Answers answers) {
    List<Value> values = found.values();
    if (values.isEmpty()) {
      terminal.say("kv: there is no row '" + key + "'");
    } else if (values.size() == 1) {
      answers.value(values.get(0).bytes());
    } else {
      var printer = new RowPrinter(terminal, false, false, true);
      values.forEach(value -> printer.print(new Row(bytes(key), value.bytes(), value.version())));
      printer.finish();
      terminal.out().flush();
      terminal.say("kv: %d siblings, written concurrently".formatted(values.size()));
      terminal.say("    to replace them: kv put KEY VALUE --seen " + found.seen().text());
    }
  }

  private static byte[] bytes(String text) {
    return ByteString.copyFromUtf8(text).toByteArray();
  }

  /** Writes a value that replaces the siblings named by {@code --seen}, or all if that is null. */
  int put(byte[] key, byte[] value, Duration ttl, @Nullable String seenArgument) {
    // Always read first, so that the new write is ordered after all existing siblings.
    Seen now = await(siblings().get(key)).seen();
    Seen seen =
        seenArgument == null
            ? now
            : seenArgument.equals(NOTHING) ? Seen.NOTHING : Seen.parse(seenArgument);
    Answer<WriteResult.Put> written = await(siblings().put(key, value, ttl, seen));
    String version = Bytes.hex(written.value().version());
    var answers = new Answers(terminal, json);
    answers.print(
        written.receipts(),
        fields -> fields.bytes("key", key).field("version", version),
        () -> answers.line("version " + version));
    return Exit.OK.code();
  }

  /**
   * Deletes a key's current siblings, set elements and map fields, or its counter if it has nothing
   * else. A counter next to other values is kept, as in release 2.
   */
  int delete(byte[] key) {
    Siblings found = await(siblings().get(key));
    Collections others = collections(key);
    await(siblings().delete(key, found.seen()));
    others
        .set()
        .forEach(each -> await(new AsyncSets(rows.async()).remove(key, each.toByteArray())));
    others
        .map()
        .keySet()
        .forEach(each -> await(new AsyncMaps(rows.async()).remove(key, each.toByteArray())));
    boolean existed =
        !found.values().isEmpty() || !others.set().isEmpty() || !others.map().isEmpty();
    if (!existed && others.counter() != 0) {
      return deleteCounter(key);
    }
    if (others.counter() != 0) {
      terminal.say("kv: the key's counter was kept; to delete it: kv del KEY --counter");
    }
    return printDeleted(key, existed);
  }

  /** Deletes a key's counter. A counter whose value is 0 is reported as absent. */
  int deleteCounter(byte[] key) {
    AsyncCounters counters = new AsyncCounters(rows.async());
    long value = await(counters.get(key)).value();
    try {
      await(counters.delete(key));
    } catch (CompletionException e) {
      if (CapstanException.from(e).failure() != Failure.VERSION_UNSUPPORTED) {
        throw e;
      }
      // No single increment can cancel the minimum value.
      String reset =
          value == Long.MIN_VALUE
              ? "1, then kv incr KEY -- " + Long.MAX_VALUE
              : Long.toString(-value);
      throw CommandFailed.usage(
          "a counter cannot be deleted until the cluster's upgrade is finished",
          "run kv admin upgrade --finish, or set it to 0: kv incr KEY -- " + reset);
    }
    return printDeleted(key, value != 0);
  }

  private int printDeleted(byte[] key, boolean existed) {
    var answers = new Answers(terminal, json);
    answers.print(
        List.of(),
        fields -> fields.bytes("key", key).field("existed", existed),
        () -> answers.line(existed ? "deleted" : "there was no row"));
    return (existed ? Exit.OK : Exit.NOT_FOUND).code();
  }

  /** Adds to a counter and prints its new value. A non-null request ID deduplicates retries. */
  int count(byte[] key, long delta, @Nullable String requestId) {
    AsyncCounters counters = new AsyncCounters(rows.async());
    if (requestId != null) {
      await(counters.add(key, delta, bytes(requestId)));
    } else if (delta != 0) {
      await(counters.add(key, delta));
    }
    Answer<Long> sum = await(counters.get(key));
    var answers = new Answers(terminal, json);
    answers.print(
        sum.receipts(),
        fields -> fields.bytes("key", key).field("value", sum.value()),
        () -> answers.line(Long.toString(sum.value())));
    return Exit.OK.code();
  }

  private AsyncSiblings siblings() {
    return new AsyncSiblings(rows.async());
  }
}

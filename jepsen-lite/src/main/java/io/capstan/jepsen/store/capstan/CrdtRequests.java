package io.capstan.jepsen.store.capstan;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.capstan.client.Answer;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.Receipt;
import io.capstan.client.Value;
import io.capstan.client.merge.AsyncCounters;
import io.capstan.client.merge.AsyncSets;
import io.capstan.client.merge.AsyncSiblings;
import io.capstan.client.merge.Siblings;
import io.capstan.error.CapstanException;
import io.capstan.jepsen.workload.Reply;
import io.capstan.jepsen.workload.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/**
 * The requests of one process on a keyspace that keeps siblings. They use either CRDT sets and
 * counters, or sets stored as plain values whose siblings the client merges. Not thread-safe.
 */
final class CrdtRequests {
  /** The name prefix of the lanes that store a set as one value. */
  private static final String OF_SIBLINGS = "eventual-siblings";

  Reply perform(AsyncKeyspace rows, String lane, Request request) {
    byte[] key = request.key().getBytes(UTF_8);
    return switch (request.operation()) {
      case "add" -> {
        byte[] element = CapstanStoreClient.value(request).getBytes(UTF_8);
        if (lane.startsWith(OF_SIBLINGS)) {
          add(new AsyncSiblings(rows), key, CapstanStoreClient.value(request));
        } else {
          await(new AsyncSets(rows).add(key, element));
        }
        yield Reply.ok(null, "", "");
      }
      case "increment" -> {
        await(new AsyncCounters(rows).add(key, Long.parseLong(CapstanStoreClient.value(request))));
        yield Reply.ok(null, "", "");
      }
      case "read" -> read(rows, lane, key);
      default -> throw new IllegalArgumentException("no operation " + request.operation());
    };
  }

  /** Adds an element to a set stored as a single value. Concurrent writes are kept as siblings. */
  private static void add(AsyncSiblings siblings, byte[] key, String element) {
    Siblings found = await(siblings.get(key));
    Set<String> elements = union(found);
    elements.add(element);
    byte[] set = CapstanStoreClient.formatList(List.copyOf(elements)).getBytes(UTF_8);
    var unused = await(siblings.put(key, set, Duration.ZERO, found.seen()));
  }

  private static Set<String> union(Siblings found) {
    Set<String> elements = new TreeSet<>();
    for (Value value : found.values()) {
      elements.addAll(CapstanStoreClient.parseList(new String(value.bytes(), UTF_8)));
    }
    return elements;
  }

  /** Reads a key as a set and, if that is empty, as a counter, so its type need not be known. */
  private static Reply read(AsyncKeyspace rows, String lane, byte[] key) {
    List<Receipt> receipts = new ArrayList<>();
    Set<String> elements = new TreeSet<>();
    if (lane.startsWith(OF_SIBLINGS)) {
      Siblings found = await(new AsyncSiblings(rows).get(key));
      receipts.addAll(found.receipts());
      elements.addAll(union(found));
    } else {
      Answer<Set<ByteString>> found = await(new AsyncSets(rows).get(key));
      receipts.addAll(found.receipts());
      found.value().forEach(element -> elements.add(element.toStringUtf8()));
    }
    if (!elements.isEmpty()) {
      return CapstanStoreClient.replyToRead(
          receipts, CapstanStoreClient.formatList(List.copyOf(elements)));
    }
    Answer<Long> sum = await(new AsyncCounters(rows).get(key));
    receipts.addAll(sum.receipts());
    return CapstanStoreClient.replyToRead(
        receipts, sum.value() == 0 ? null : sum.value().toString());
  }

  private static <T> T await(CompletionStage<T> stage) {
    try {
      return stage.toCompletableFuture().join();
    } catch (CompletionException e) {
      throw CapstanException.from(e);
    }
  }
}

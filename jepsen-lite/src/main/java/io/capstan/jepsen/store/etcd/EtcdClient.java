package io.capstan.jepsen.store.etcd;

import com.google.protobuf.ByteString;
import io.capstan.jepsen.history.foreign.Datum;
import io.capstan.jepsen.history.foreign.EdnReader;
import io.capstan.jepsen.store.CoordinationRequests;
import io.capstan.jepsen.store.StoreClient;
import io.capstan.jepsen.workload.Reply;
import io.capstan.jepsen.workload.Request;
import io.capstan.runtime.Ticker;
import io.etcd.jetcd.api.Compare;
import io.etcd.jetcd.api.DeleteRangeRequest;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.KeyValue;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.ResponseHeader;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An etcd client that talks only to its colocated node; etcd forwards requests to the leader as
 * needed. Writes are sent once, and only a read-modify-write whose comparison failed is retried.
 * There is no session, because etcd has none. Not thread-safe.
 */
final class EtcdClient implements StoreClient {
  private static final String MISSED = "false";

  private final EtcdNodes nodes;
  private final boolean serializable;
  private final Duration limit;
  private final Ticker ticker;
  private @Nullable CoordinationRequests coordination;

  /**
   * Creates a client.
   *
   * @param serializable whether reads are served from the node's local state
   * @param limit the request timeout
   */
  EtcdClient(EtcdNodes nodes, boolean serializable, Duration limit, Ticker ticker) {
    this.nodes = nodes;
    this.serializable = serializable;
    this.limit = limit;
    this.ticker = ticker;
  }

  /**
   * A function from a key's current value (null if absent) to its new value. It returns empty if
   * the current value is malformed.
   */
  @FunctionalInterface
  private interface Change {
    Optional<String> of(@Nullable String value);
  }

  @Override
  public Reply call(Request request) {
    try {
      return CoordinationRequests.has(request)
          ? coordination(request.node()).call(request)
          : new Call(request).reply();
    } catch (EtcdException e) {
      String error = String.valueOf(e.getMessage());
      return e.definite() || CoordinationRequests.failsDefinitely(request)
          ? Reply.fail(error)
          : Reply.info(error);
    }
  }

  /** Returns the coordination client, which stays bound to the first node that it is used with. */
  private CoordinationRequests coordination(String node) {
    if (coordination == null) {
      coordination = new CoordinationRequests(new EtcdCoordinator(nodes, node, limit), limit);
    }
    return coordination;
  }

  @Override
  public void close() {
    Optional.ofNullable(coordination).ifPresent(CoordinationRequests::close);
  }

  private final class Call {
    private final String operation;
    private final ByteString key;
    private final @Nullable String given;
    private final String node;
    private final long endNanos = ticker.nanos() + limit.toNanos();

    Call(Request request) {
      operation = request.operation();
      key = ByteString.copyFromUtf8(request.key());
      given = request.value();
      node = request.node();
    }

    Reply reply() {
      return switch (operation) {
        case "read" -> read();
        case "write" -> ok(null, send(kv -> kv.put(put(key, value()))).getHeader());
        case "delete" -> ok(null, send(kv -> kv.deleteRange(delete())).getHeader());
        case "cas" -> compareAndSet();
        case "increment" -> update(current -> sum(current, value()), true);
        case "add", "append" -> update(current -> appended(current, value()), false);
        case "write-all" -> writeAll();
        case "read-all" -> readAll();
        default -> throw new IllegalArgumentException("unsupported etcd operation: " + operation);
      };
    }

    private Reply read() {
      RangeResponse answer = range(serializable);
      return ok(row(answer).map(EtcdClient::text).orElse(null), answer.getHeader());
    }

    private Reply writeAll() {
      TxnRequest.Builder puts = TxnRequest.newBuilder();
      puts.addSuccessBuilder().setRequestPut(put(subkey("#1"), value()));
      puts.addSuccessBuilder().setRequestPut(put(subkey("#2"), value()));
      return ok(null, send(kv -> kv.txn(puts.build())).getHeader());
    }

    private Reply readAll() {
      RangeRequest both =
          RangeRequest.newBuilder()
              .setKey(subkey("#1"))
              .setRangeEnd(subkey("#3"))
              .setSerializable(serializable)
              .build();
      RangeResponse answer = send(kv -> kv.range(both));
      List<String> values = answer.getKvsList().stream().map(EtcdClient::text).toList();
      boolean same = values.size() == 2 && values.get(0).equals(values.get(1));
      String result = same ? values.get(0) : "[" + String.join(" ", values) + "]";
      return ok(values.isEmpty() ? null : result, answer.getHeader());
    }

    private ByteString subkey(String suffix) {
      return key.concat(ByteString.copyFromUtf8(suffix));
    }

    private Reply compareAndSet() {
      if (!(EdnReader.parse(value()) instanceof Datum.Items pair) || pair.items().size() != 2) {
        throw new IllegalArgumentException("cas requires [from to], not " + given);
      }
      String from = pair.items().get(0).plain();
      Compare.Builder comparison =
          from == null
              ? writtenBy(0)
              : Compare.newBuilder()
                  .setTarget(Compare.CompareTarget.VALUE)
                  .setValue(ByteString.copyFromUtf8(from));
      TxnResponse answer = writeIf(comparison, pair.items().get(1).plain());
      return ok(answer.getSucceeded() ? null : MISSED, answer.getHeader());
    }

    /**
     * Performs a read-modify-write, retrying on conflict until the timeout.
     *
     * @param returnsValue whether the reply contains the written value
     */
    private Reply update(Change change, boolean returnsValue) {
      while (ticker.nanos() < endNanos) {
        Optional<KeyValue> row = row(range(false));
        String current = row.map(EtcdClient::text).orElse(null);
        Optional<String> changed = change.of(current);
        if (changed.isEmpty()) {
          return Reply.fail("cannot parse the row: " + current);
        }
        TxnResponse answer =
            writeIf(writtenBy(row.map(KeyValue::getModRevision).orElse(0L)), changed.get());
        if (answer.getSucceeded()) {
          return ok(returnsValue ? changed.get() : null, answer.getHeader());
        }
      }
      return Reply.fail("every attempt lost to a concurrent write");
    }

    /** Writes the value if the comparison succeeds. A null value deletes the key. */
    private TxnResponse writeIf(Compare.Builder comparison, @Nullable String value) {
      RequestOp.Builder write =
          value == null
              ? RequestOp.newBuilder().setRequestDeleteRange(delete())
              : RequestOp.newBuilder().setRequestPut(put(key, value));
      return send(kv ->
          kv.txn(
              TxnRequest.newBuilder()
                  .addCompare(comparison.setKey(key))
                  .addSuccess(write)
                  .build()));
    }

    private DeleteRangeRequest delete() {
      return DeleteRangeRequest.newBuilder().setKey(key).build();
    }

    /** Reads the key. Any failure is definite, because a read has no effect. */
    private RangeResponse range(boolean local) {
      try {
        return send(
            kv -> kv.range(RangeRequest.newBuilder().setKey(key).setSerializable(local).build()));
      } catch (EtcdException e) {
        throw e.withoutEffect();
      }
    }

    private <T> T send(Function<KVGrpc.KVBlockingStub, T> call) {
      Duration left = Duration.ofNanos(Math.max(1, endNanos - ticker.nanos()));
      return nodes.call(node, left, channel -> call.apply(KVGrpc.newBlockingStub(channel)));
    }

    private Reply ok(@Nullable String result, ResponseHeader header) {
      return Reply.ok(
          result,
          node,
          "revision %d term %d".formatted(header.getRevision(), header.getRaftTerm()));
    }

    private String value() {
      if (given == null) {
        throw new IllegalArgumentException(operation + " requires a value");
      }
      return given;
    }
  }

  /** Returns a check that the key was last modified at the revision, or is absent if that is 0. */
  private static Compare.Builder writtenBy(long revision) {
    return Compare.newBuilder().setTarget(Compare.CompareTarget.MOD).setModRevision(revision);
  }

  private static PutRequest put(ByteString key, String value) {
    return PutRequest.newBuilder().setKey(key).setValue(ByteString.copyFromUtf8(value)).build();
  }

  private static Optional<KeyValue> row(RangeResponse answer) {
    return answer.getKvsList().stream().findFirst();
  }

  private static String text(KeyValue row) {
    return row.getValue().toStringUtf8();
  }

  private static Optional<String> sum(@Nullable String current, String by) {
    try {
      long before = current == null ? 0 : Long.parseLong(current);
      return Optional.of(Long.toString(Math.addExact(before, Long.parseLong(by))));
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }

  private static Optional<String> appended(@Nullable String current, String element) {
    if (current == null) {
      return Optional.of("[" + element + "]");
    }
    return current.endsWith("]")
        ? Optional.of(current.substring(0, current.length() - 1) + " " + element + "]")
        : Optional.empty();
  }
}

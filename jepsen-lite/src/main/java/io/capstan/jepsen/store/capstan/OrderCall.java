package io.capstan.jepsen.store.capstan;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.CapstanClient;
import io.capstan.client.RequestOptions;
import io.capstan.client.Row;
import io.capstan.client.Session;
import io.capstan.client.TransactionContext;
import io.capstan.error.CapstanException;
import io.capstan.jepsen.checker.transaction.Orders;
import io.capstan.jepsen.workload.RangeRequests;
import io.capstan.jepsen.workload.Reply;
import io.capstan.jepsen.workload.Request;
import io.capstan.jepsen.workload.ScanMethod;
import io.capstan.jepsen.workload.TransactionRequests;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The execution of a request on {@link Orders}, each of which is a row under its customer's prefix.
 */
record OrderCall(Request request, PrefixReader customer, TransactionProbe probe) {
  static OrderCall of(
      CapstanClient client,
      Session session,
      Request request,
      Supplier<RequestOptions> options,
      TransactionProbe probe) {
    // The braces are a hash tag only in the tagged keyspace.
    String keyspace =
        RangeRequests.isTagged(request.key()) ? TransactionProbe.TAGGED_KEYSPACE : "strong";
    return new OrderCall(
        request,
        new PrefixReader(client, session, options, keyspace, "{" + request.key() + "}/"),
        probe);
  }

  Reply perform() {
    return switch (request.operation()) {
      case Orders.PLACE -> transact(this::place);
      case Orders.CANCEL -> transact(this::cancel);
      case Orders.DELETE -> CapstanStoreClient.replyToWrite(customer.rows().delete(key()), null);
      case Orders.CLEAR -> clear();
      default -> ok(customer.read(ScanMethod.of(request.operation()).orElseThrow()));
    };
  }

  private List<Row> place(TransactionContext tx) {
    List<Row> open = customer.readIn(tx);
    if (open.size() < Orders.LIMIT) {
      tx.put(customer.keyspace(), key(), new byte[0]);
    }
    return open;
  }

  private List<Row> cancel(TransactionContext tx) {
    List<Row> first = tx.scan(customer.keyspace(), customer.range().limit(1));
    first.forEach(row -> tx.delete(customer.keyspace(), row.key()));
    return first;
  }

  private Reply clear() {
    try {
      return Reply.ok(Long.toString(customer.rows().deleteRange(customer.range())), "", "");
    } catch (CapstanException e) {
      // Even a definite failure may follow steps that have deleted rows.
      return Reply.info(String.valueOf(e.getMessage()));
    }
  }

  private Reply transact(Function<TransactionContext, List<Row>> body) {
    return ok(customer.transactions().call(body));
  }

  private Reply ok(List<Row> open) {
    List<byte[]> keys = new ArrayList<>(open.stream().map(Row::key).toList());
    if (request.operation().equals(Orders.PLACE)) {
      keys.add(key());
    }
    boolean spans = !RangeRequests.isTagged(request.key()) && probe.spansShards(keys);
    return Reply.ok(
        CapstanStoreClient.formatList(open.stream().map(customer::name).toList()),
        "",
        spans ? TransactionRequests.CROSS_SHARD : "");
  }

  private byte[] key() {
    return (customer.prefix() + CapstanStoreClient.value(request)).getBytes(UTF_8);
  }
}

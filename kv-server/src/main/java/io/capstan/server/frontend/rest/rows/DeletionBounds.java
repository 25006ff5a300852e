package io.capstan.server.frontend.rest.rows;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.PartKey;
import io.capstan.server.frontend.rest.call.BulkWork;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.frontend.rest.call.CutKeys;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.KeyForm;
import io.capstan.server.frontend.rest.call.Query;
import io.capstan.v1.Outcome;
import io.capstan.v1.Scan;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The checks that keep a range deletion from deleting more than its caller meant. */
record DeletionBounds(Call call, BulkWork work) {
  private static final ByteString TERMINATOR = ByteString.copyFromUtf8("#");

  /** Refuses open and empty bounds, as from an unset variable in a script, and cut hash tags. */
  static void check(Query query) {
    for (String name : List.of("prefix", "start", "end")) {
      Errors.require(
          !query.has(name) || !query.bytes(name).isEmpty(),
          name + " is empty; to delete every row, drop the keyspace");
      if (query.isText(name) && CutKeys.endsInTag(query.bytes(name))) {
        throw CutKeys.refusal(name, query.bytes(name), "has an unclosed hash tag");
      }
    }
    boolean bounded = query.has("start") && query.has("end");
    Errors.require(
        bounded || query.has("prefix"),
        "a range deletion needs a prefix, or both start and end; to delete every row, drop the keyspace");
    Errors.require(
        !bounded || KeyRanges.ORDER.compare(query.bytes("start"), query.bytes("end")) <= 0,
        "start must not be greater than end");
  }

  /**
   * Refuses a prefix that ends within the first component of tuple keys. Without a hash tag, only
   * the rows show that {@code acme} was {@code acme#}, so the first step reads one key.
   */
  CompletionStage<Boolean> checkRows() {
    ByteString prefix = call.query.bytes("prefix");
    boolean mayBeCut =
        call.query.isText("prefix")
            && call.query.text("cursor").isEmpty()
            && !prefix.toStringUtf8().contains("#");
    return mayBeCut ? checkFirstKey(prefix, prefix.concat(TERMINATOR)) : completedFuture(true);
  }

  private CompletionStage<Boolean> checkFirstKey(ByteString prefix, ByteString start) {
    Scan scan =
        Scan.newBuilder().setPrefix(prefix).setStart(start).setKeysOnly(true).setLimit(1).build();
    Call reader = call.fork();
    return work.collect(reader, () -> reader.scan(scan, false), Outcome::getScan)
        .thenCompose(
            page -> {
              page.getRowsList().forEach(row -> checkKey(prefix, row.getKey()));
              return page.getRowsCount() > 0 || page.getNext().isEmpty()
                  ? completedFuture(true)
                  : checkFirstKey(prefix, page.getNext());
            });
  }

  private static void checkKey(ByteString prefix, ByteString row) {
    if (KeyForm.tuple(PartKey.parse(row).map(PartKey::key).orElse(row)).isPresent()) {
      throw CutKeys.refusal("prefix", prefix, "ends within a component of tuple keys");
    }
  }
}

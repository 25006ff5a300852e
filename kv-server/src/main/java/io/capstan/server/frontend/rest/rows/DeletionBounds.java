package io.capstan.server.frontend.rest.rows;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.PartKey;
import io.capstan.server.frontend.rest.call.BulkWork;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.KeyForm;
import io.capstan.server.frontend.rest.call.Query;
import io.capstan.server.frontend.rest.call.Scalars;
import io.capstan.server.frontend.rest.call.TruncatedKeys;
import io.capstan.v1.Outcome;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The checks that keep a range deletion from deleting other rows than its caller meant. */
record DeletionBounds(Call call, BulkWork work) {
  private static final ByteString TERMINATOR = ByteString.copyFromUtf8("#");

  /**
   * Refuses open and empty bounds, as from an unset variable in a script, and truncated hash tags.
   */
  static void check(Query query) {
    for (String name : List.of("prefix", "start", "end")) {
      Errors.require(
          !query.has(name) || !query.bytes(name).isEmpty(),
          name + " is empty; to delete every row, drop the keyspace");
      if (query.isText(name) && TruncatedKeys.endsInTag(query.bytes(name))) {
        throw TruncatedKeys.refusal(name, query.bytes(name), "has an unclosed hash tag");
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

  /** Refuses a tuple that lacks the inner brackets, and so would miss the rows with a hash tag. */
  static void requireTags(Query query) {
    for (String name : List.of("prefix", "start", "end")) {
      if (query.isTuple(name) && !query.text(name).startsWith("{")) {
        throw Errors.invalid(
            ("the keyspace has hash tags, but %1$s_tuple has none; put the tag in a nested array, as"
                    + " in [[\"acme\"]]. If you mean keys without a tag, send %1$s_base64=%2$s")
                .formatted(name, Scalars.token(query.bytes(name))));
      }
    }
  }

  /**
   * Refuses a prefix that ends within the first component of tuple keys. Without a hash tag, only
   * the rows show that {@code acme} was {@code acme#}, so a STRONG deletion first reads one key.
   */
  CompletionStage<Boolean> checkFirstKey() {
    return mayBeTruncated() && isFirstStep() ? checkFirstKey(untruncated()) : completedFuture(true);
  }

  private CompletionStage<Boolean> checkFirstKey(ByteString start) {
    Scan.Builder scan = Scan.newBuilder().setPrefix(prefix()).setStart(start).setKeysOnly(true);
    Call reader = call.fork();
    return work.collect(
            reader, () -> reader.scan(scan.setLimit(1).build(), false), Outcome::getScan)
        .thenApply(this::checked)
        .thenCompose(page ->
            page.getRowsCount() > 0 || page.getNext().isEmpty()
                ? completedFuture(true)
                : checkFirstKey(page.getNext()));
  }

  /**
   * Returns a page of the range unless its keys show a truncation. An EVENTUAL deletion checks
   * every page, because any number of tombstones can precede the first key. A later page must have
   * only tuples, so that a plain key that happens to end with {@code #} does not interrupt the
   * deletion.
   */
  ScanResult checked(ScanResult page) {
    ByteString untruncated = untruncated();
    List<ByteString> keys =
        page.getRowsList().stream()
            .map(ScanResult.Row::getKey)
            .filter(key -> KeyRanges.ORDER.compare(key, untruncated) >= 0)
            .limit(isFirstStep() ? 1 : Long.MAX_VALUE)
            .toList();
    if (mayBeTruncated() && !keys.isEmpty() && keys.stream().allMatch(DeletionBounds::isTuple)) {
      throw TruncatedKeys.refusal("prefix", prefix(), "ends within a component of tuple keys");
    }
    return page;
  }

  private boolean mayBeTruncated() {
    return call.query.isText("prefix") && !call.query.text("prefix").contains("#");
  }

  private boolean isFirstStep() {
    return call.query.text("cursor").isEmpty();
  }

  private ByteString prefix() {
    return call.query.bytes("prefix");
  }

  private ByteString untruncated() {
    return prefix().concat(TERMINATOR);
  }

  private static boolean isTuple(ByteString row) {
    return KeyForm.tuple(PartKey.parse(row).map(PartKey::key).orElse(row)).isPresent();
  }
}

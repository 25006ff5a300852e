package io.capstan.protocol;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.HistoryWrite;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Operation;
import io.capstan.v1.Transaction;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** The keys and puts of requests to keyspaces with history, including nested transactions. */
public final class HistorySteps {
  private HistorySteps() {}

  /** Returns the puts in all branches of the transaction. */
  public static List<Transaction.Put> puts(HistoryWrite write) {
    List<Transaction.Put> puts = new ArrayList<>();
    forEachStep(
        write.getTransaction(),
        step -> {
          if (step.hasPut()) {
            puts.add(step.getPut());
          }
        });
    return puts;
  }

  /** Returns the individual keys that a request names, all of which must belong to its shard. */
  public static List<ByteString> keys(Operation operation) {
    Transaction transaction =
        operation.hasHistoryWrite()
            ? operation.getHistoryWrite().getTransaction()
            : operation.getHistoryRead().getTransaction();
    List<ByteString> keys = new ArrayList<>();
    addIfOne(operation.getHistoryRead().getRange().getKeys(), keys);
    addIfOne(operation.getReadChanges().getKeys(), keys);
    addCompared(transaction, keys);
    forEachStep(
        transaction,
        step -> {
          switch (step.getKindCase()) {
            case PUT -> keys.add(step.getPut().getKey());
            case RANGE -> addIfOne(step.getRange().getKeys(), keys);
            case DELETE -> addIfOne(step.getDelete().getKeys(), keys);
            case NESTED -> addCompared(step.getNested(), keys);
            case KIND_NOT_SET -> {}
          }
        });
    return keys;
  }

  private static void addCompared(Transaction transaction, List<ByteString> keys) {
    transaction.getComparisonsList().forEach(comparison -> addIfOne(comparison.getKeys(), keys));
  }

  private static void addIfOne(KeyRange range, List<ByteString> keys) {
    if (KeyRanges.isOne(range)) {
      keys.add(range.getStart());
    }
  }

  private static void forEachStep(Transaction transaction, Consumer<Transaction.Step> action) {
    for (List<Transaction.Step> branch :
        List.of(transaction.getThenList(), transaction.getOtherwiseList())) {
      for (Transaction.Step step : branch) {
        action.accept(step);
        if (step.hasNested()) {
          forEachStep(step.getNested(), action);
        }
      }
    }
  }
}

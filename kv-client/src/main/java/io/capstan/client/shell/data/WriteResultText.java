package io.capstan.client.shell.data;

import io.capstan.client.BatchOutcome;
import io.capstan.client.CasOutcome;
import io.capstan.client.WriteResult;
import io.capstan.client.shell.output.Bytes;
import io.capstan.util.JsonWriter;

/** Text and JSON formatting of write results. */
final class WriteResultText {
  private WriteResultText() {}

  /** Returns false if the write was conditional and its condition did not hold. */
  static boolean isApplied(WriteResult result) {
    if (result instanceof WriteResult.CompareAndSet cas) {
      return cas.outcome().applied();
    }
    if (result instanceof WriteResult.History history) {
      return !history.result().hasTransaction() || history.result().getTransaction().getSucceeded();
    }
    if (result instanceof WriteResult.Commit commit) {
      return commit.applied();
    }
    return !(result instanceof WriteResult.Batch batch) || batch.outcome().applied();
  }

  static String describe(WriteResult result) {
    if (result instanceof WriteResult.Put put) {
      return "applied: put, version " + Bytes.hex(put.version());
    }
    if (result instanceof WriteResult.Delete delete) {
      return "applied: deletion, " + (delete.existed() ? "deleted" : "there was no row");
    }
    if (result instanceof WriteResult.Increment increment) {
      return "applied: increment, the sum was " + increment.value();
    }
    if (result instanceof WriteResult.Touch touch) {
      return "applied: touch, "
          + (touch.existed() ? "the row has its new life" : "there was no row");
    }
    if (result instanceof WriteResult.GetAndSet swap) {
      return "applied: get-and-set, "
          + (swap.oldValue().isPresent() ? "there was a row" : "there was no row");
    }
    if (result instanceof WriteResult.DeleteRange range) {
      return "applied: deletion of a range, " + range.deleted() + " rows";
    }
    if (result instanceof WriteResult.CompareAndSet cas) {
      return cas.outcome().applied()
          ? "applied: compare-and-set, the row was as expected"
          : "not applied, and never will be: the row was not as expected";
    }
    if (result instanceof WriteResult.History history) {
      return (isApplied(result)
              ? "applied"
              : "a comparison did not hold, and the other branch was applied")
          + ", at revision "
          + history.result().getRevision();
    }
    if (result instanceof WriteResult.Commit commit) {
      return commit.applied()
          ? "applied: transaction, all of its writes"
          : "not applied, and never will be: a row changed after the transaction read it";
    }
    return isApplied(result)
        ? "applied: batch, all of its writes"
        : "not applied, and never will be: a row of the batch was not as expected";
  }

  static void writeTo(JsonWriter json, WriteResult result) {
    if (result instanceof WriteResult.Put put) {
      json.field("write", "put").field("version", Bytes.hex(put.version()));
    } else if (result instanceof WriteResult.Delete delete) {
      json.field("write", "delete")
          .field("existed", delete.existed())
          .field("version", Bytes.hex(delete.version()));
    } else if (result instanceof WriteResult.Increment increment) {
      json.field("write", "increment")
          .field("value", increment.value())
          .field("version", Bytes.hex(increment.version()));
    } else if (result instanceof WriteResult.Touch touch) {
      json.field("write", "touch")
          .field("existed", touch.existed())
          .field("version", Bytes.hex(touch.version()));
    } else if (result instanceof WriteResult.GetAndSet swap) {
      json.field("write", "get_and_set")
          .field("existed", swap.oldValue().isPresent())
          .field("version", Bytes.hex(swap.version()));
    } else if (result instanceof WriteResult.DeleteRange range) {
      json.field("write", "delete_range").field("deleted", range.deleted());
    } else if (result instanceof WriteResult.CompareAndSet cas) {
      json.field("write", "compare_and_set");
      writeTo(json, cas.outcome());
    } else if (result instanceof WriteResult.History history) {
      json.field("write", "history").field("revision", history.result().getRevision());
    } else if (result instanceof WriteResult.Commit) {
      json.field("write", "transaction");
    } else if (result instanceof WriteResult.Batch batch) {
      json.field("write", "batch");
      if (batch.outcome().applied()) {
        writeTo(json, batch.outcome());
      }
    }
  }

  private static void writeTo(JsonWriter json, BatchOutcome outcome) {
    json.objects("results", outcome.results(), (item, part) -> writeTo(item, part));
  }

  private static void writeTo(JsonWriter json, CasOutcome outcome) {
    json.field("applied", outcome.applied());
    if (outcome.version().isPresent()) {
      json.field("version", Bytes.hex(outcome.version().get()));
    }
  }
}

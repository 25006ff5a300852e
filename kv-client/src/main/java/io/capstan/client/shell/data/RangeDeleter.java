package io.capstan.client.shell.data;

import io.capstan.client.Keyspace;
import io.capstan.client.RangeDeletion;
import io.capstan.client.RangeDeletion.Progress;
import io.capstan.client.Receipt;
import io.capstan.client.ScanRange;
import io.capstan.client.shell.Confirmation;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.StopSignal;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Bytes;
import io.capstan.client.shell.output.ProgressLine;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletionException;

/** A range deletion for {@code kv del} that reports its progress even if interrupted or failed. */
record RangeDeleter(Terminal terminal, Keyspace rows, ScanRange range, boolean json) {
  /** Prompts for confirmation. Throws a usage error if the terminal is not interactive. */
  boolean isConfirmed() {
    String consequence = "all rows of \"" + rows.name() + "\"" + described() + " would be lost";
    boolean yes = Confirmation.given(terminal, consequence, "Delete them?");
    if (!yes) {
      terminal.say("nothing was deleted");
    }
    return yes;
  }

  private String described() {
    return clause(" that begin with ", range.prefix().toByteArray())
        + clause(" from ", range.start().toByteArray())
        + clause(" before ", range.end().toByteArray());
  }

  private static String clause(String words, byte[] bound) {
    return bound.length == 0 ? "" : words + Bytes.visible(bound);
  }

  Exit run() {
    RangeDeletion deletion = rows.async().deleteRange(range);
    List<Receipt> receipts = new ArrayList<>();
    boolean complete = false;
    try (var line = new ProgressLine(terminal);
        var stop = new StopSignal()) {
      while (!complete && !stop.asked() && !Thread.currentThread().isInterrupted()) {
        Progress progress = deletion.nextStep().toCompletableFuture().join();
        receipts.addAll(progress.receipts());
        complete = progress.isDone();
        line.show(described(progress));
      }
      line.close();
      print(deletion.deleted(), complete, receipts);
    } catch (CompletionException e) {
      if (deletion.deleted() > 0) {
        print(deletion.deleted(), false, receipts);
      }
      throw e;
    }
    return complete ? Exit.OK : Exit.UNKNOWN;
  }

  private static String described(Progress progress) {
    return String.format(
        Locale.ROOT,
        "%,d rows deleted, %d of %d shards done",
        progress.deleted(),
        progress.shardsDone(),
        progress.shards());
  }

  private void print(long deleted, boolean complete, List<Receipt> receipts) {
    var answers = new Answers(terminal, json);
    String rest = complete ? "" : "; there may be more: run it again to go on";
    answers.print(
        receipts,
        fields -> fields.field("deleted", deleted).field("complete", complete),
        () -> answers.line("deleted " + deleted + (deleted == 1 ? " row" : " rows") + rest));
    terminal.out().flush();
  }
}

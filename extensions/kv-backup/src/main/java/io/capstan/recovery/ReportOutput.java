package io.capstan.recovery;

import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Bytes;
import io.capstan.client.shell.output.Recoveries;
import io.capstan.client.shell.output.Table;
import io.capstan.ring.SliceRanges;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Recovery;
import io.capstan.v1.RecoveryReport;

/** The output of an online recovery or its plan: tables, or one JSON object. */
record ReportOutput(RecoveryReport report, Terminal terminal) {
  void printPlan(boolean json) {
    if (json) {
      JsonWriter.print(terminal.out(), fields -> writeGroups(fields.field("plan", true)));
    } else {
      printGroups();
    }
    warnOfLosses();
  }

  void printResult(boolean json) {
    if (json) {
      JsonWriter.print(
          terminal.out(),
          fields ->
              writeGroups(fields.field("plan", false))
                  .field("completed_transactions", report.getCompleted())
                  .objects("in_doubt", report.getInDoubtList(), ReportOutput::writeTransaction)
                  .field("unlisted_in_doubt", report.getUnlisted()));
    } else {
      printGroups();
      printTransactions();
    }
    warnOfLosses();
    if (report.getGroupsCount() > 0) {
      terminal.warn(
          "there may be other incomplete transactions, and keys that no survivor knows of; check your application's invariants");
    }
  }

  private void printGroups() {
    if (report.getGroupsCount() == 0) {
      terminal.out().println("the metadata and all shards have a majority");
      return;
    }
    var table = new Table("GROUP", "BEST REPLICA", "LAST ENTRY", "TERM");
    for (RecoveryReport.Group group : report.getGroupsList()) {
      if (group.getNode().isEmpty()) {
        table.row(name(group), "none", "-", "-");
      } else {
        table.row(name(group), group.getNode(), group.getLastIndex(), group.getTerm());
      }
    }
    table.print(terminal.out());
  }

  private static String name(RecoveryReport.Group group) {
    return group.hasShard() ? "shard " + group.getShard() : "metadata";
  }

  private void printTransactions() {
    terminal
        .out()
        .println(
            "transactions: %d completed, %d known to be in doubt"
                .formatted(report.getCompleted(), report.getInDoubtCount() + report.getUnlisted()));
    for (RecoveryReport.Transaction doubt : report.getInDoubtList()) {
      String outcome =
          doubt.getCommitted() ? "committed, but lost" : "outcome unknown, rolled back";
      terminal
          .out()
          .println("%s: %s in shards %s".formatted(doubt.getId(), outcome, doubt.getShardsList()));
      doubt
          .getKeysList()
          .forEach(key ->
              terminal
                  .out()
                  .println(
                      "  " + key.getKeyspace() + " " + Bytes.visible(key.getKey().toByteArray())));
    }
    if (report.getUnlisted() > 0) {
      terminal.out().println("and %d more".formatted(report.getUnlisted()));
    }
  }

  private void warnOfLosses() {
    Recovery summary = report.getSummary();
    summary
        .getLostShardsList()
        .forEach(shard ->
            terminal.warn(
                "shard %d has no surviving replica, and continues empty".formatted(shard)));
    summary
        .getLostStrongSlicesList()
        .forEach(slices ->
            terminal.warn(
                "slices %s of unpinned STRONG keyspaces have no complete copy, and continue empty"
                    .formatted(SliceRanges.format(slices))));
    if (summary.getMinoritySlices() + summary.getLostSlices() > 0) {
      terminal.warn(
          "%d slices of EVENTUAL keyspaces continue from a minority, and %d have no surviving replica"
              .formatted(summary.getMinoritySlices(), summary.getLostSlices()));
    }
    report
        .getEndedMigrationsList()
        .forEach(migration ->
            terminal.warn(
                "the migration from shard %d to shard %d ends, which may restart both"
                    .formatted(migration.getSource(), migration.getTarget())));
    for (String node : report.getRebuildingNodesList()) {
      terminal.warn(
          "node %s is rebuilding its EVENTUAL rows; if it needs a lost node for that, its slices are not restored until you restart it with the eventual-accept-loss that its /ready page shows"
              .formatted(node));
    }
    if (report.getUnknownKeyspaces() > 0) {
      terminal.warn(
          "%d keyspaces are dropped, because no survivor has their definition"
              .formatted(report.getUnknownKeyspaces()));
    }
  }

  private JsonWriter writeGroups(JsonWriter json) {
    Recovery summary = report.getSummary();
    return json.array("lost_nodes", Recoveries.lostNodes(summary))
        .objects("groups", report.getGroupsList(), ReportOutput::writeGroup)
        .array("lost_shards", summary.getLostShardsList())
        .array(
            "lost_strong_slices",
            summary.getLostStrongSlicesList().stream().map(SliceRanges::format).toList())
        .field("minority_eventual_slices", summary.getMinoritySlices())
        .field("lost_eventual_slices", summary.getLostSlices())
        .array("rebuilding_nodes", report.getRebuildingNodesList())
        .field("ended_migrations", report.getEndedMigrationsCount())
        .field("unknown_keyspaces", report.getUnknownKeyspaces());
  }

  private static void writeGroup(JsonWriter json, RecoveryReport.Group group) {
    json.field("group", name(group)).field("replica", !group.getNode().isEmpty());
    if (!group.getNode().isEmpty()) {
      json.field("node", group.getNode())
          .field("last_entry", group.getLastIndex())
          .field("term", group.getTerm());
    }
  }

  private static void writeTransaction(JsonWriter json, RecoveryReport.Transaction doubt) {
    json.field("id", doubt.getId())
        .field("outcome", doubt.getCommitted() ? "committed" : "unknown")
        .array("missing_in_shards", doubt.getShardsList())
        .objects(
            "keys",
            doubt.getKeysList(),
            (fields, key) ->
                fields.field("keyspace", key.getKeyspace()).bytes("key", key.getKey()));
  }
}

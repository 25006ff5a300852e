package io.capstan.jepsen.workload;

import io.capstan.jepsen.checker.Convergence;
import io.capstan.jepsen.checker.Elements;
import io.capstan.jepsen.checker.MonotonicReads;
import io.capstan.jepsen.checker.OwnWrites;
import io.capstan.jepsen.checker.SetChecker;
import io.capstan.jepsen.checker.Tally;
import io.capstan.jepsen.checker.linear.Bounds;
import io.capstan.jepsen.checker.list.ListReads;
import io.capstan.jepsen.checker.model.Specs;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Operation;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** The checks for grow-only sets and lists of unique elements, which need no version order. */
final class CollectionJudge {
  private static final String EMPTY = "[]";

  private CollectionJudge() {}

  static Judgement judgeSets(LaneHistory lane, Bounds bounds) {
    LaneFindings findings = new LaneFindings(lane, bounds);
    History readable = findings.withoutUnparsable(lane.history(), Elements::isParsable);
    History history = HistoryTransforms.emptyAs(EMPTY, readable);
    List<Operation> operations = history.operations();
    List<Operation> finalReads = lane.lastReads(operations);
    findings.checkOrdering(history, Specs.named("set", null));
    if (lane.lane().sessionsCoverSets()) {
      findings.put(Guarantee.MONOTONIC_READS, MonotonicReads.ofSets(operations));
    }
    if (lane.lane().merges()) {
      findings.put(Guarantee.READ_YOUR_WRITES, OwnWrites.ofSets(operations));
    }
    findings.put(
        Guarantee.CONVERGENCE,
        Convergence.of(finalReads, value -> new TreeSet<>(Elements.of(value))));
    checkElements(operations, finalReads, findings);
    return findings.judgement();
  }

  static Judgement judgeLists(LaneHistory lane, Bounds bounds) {
    LaneFindings findings = new LaneFindings(lane, bounds);
    History readable = findings.withoutUnparsable(lane.history(), Elements::isParsable);
    History history = HistoryTransforms.emptyAs(EMPTY, readable);
    List<Operation> operations = history.operations();
    List<Operation> finalReads = lane.lastReads(operations);
    findings.checkOrdering(history, Specs.named("list-append", null));
    ListReads reads = ListReads.of(operations);
    findings.put(Guarantee.CONSISTENT_PREFIX, reads.consistentPrefix());
    findings.put(Guarantee.NO_DUPLICATES, reads.noDuplicates());
    findings.put(Guarantee.CONVERGENCE, Convergence.of(finalReads, Elements::of));
    checkElements(operations, finalReads, findings);
    return findings.judgement();
  }

  private static void checkElements(
      List<Operation> operations, List<Operation> finalReads, LaneFindings findings) {
    Map<String, SetChecker> added = SetChecker.byKey(operations);
    SetChecker nothing = new SetChecker(Set.of(), Set.of());
    Tally lost = new Tally("last reads of keys with acknowledged elements");
    for (Operation read : finalReads) {
      SetChecker checker = added.getOrDefault(read.invoke().key(), nothing);
      if (!checker.acknowledged().isEmpty()) {
        Set<String> missing = checker.lost(Set.copyOf(Elements.of(read.end().value())));
        lost.record(!missing.isEmpty(), read + " lacks " + missing);
      }
    }
    Tally invented = new Tally("reads");
    for (Operation read : Convergence.reads(operations, 0)) {
      SetChecker checker = added.getOrDefault(read.invoke().key(), nothing);
      Set<String> unexpected = checker.unexpected(Set.copyOf(Elements.of(read.end().value())));
      invented.record(!unexpected.isEmpty(), read + " shows " + unexpected);
    }
    findings.checkElementStaleness(operations);
    findings.put(Guarantee.NO_LOST_WRITES, lost.verdict());
    findings.put(Guarantee.NO_INVENTION, invented.verdict());
  }
}

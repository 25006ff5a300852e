package io.capstan.jepsen.lab.load;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.jepsen.lab.load.LosingWrites.Journal;
import io.capstan.jepsen.lab.load.LosingWrites.Verdict;
import io.capstan.jepsen.lab.load.LosingWrites.Write;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class LosingWritesTest {
  private static final Write FIRST = new Write("k", "1");
  private static final Write SECOND = new Write("k", "2");
  private static final Write LAST = new Write("k", "3");

  private static LosingWrites with(Set<Write> journalled, long evicted) {
    return LosingWrites.of(Set.of(FIRST, SECOND, LAST), Set.of(LAST), journalled, evicted);
  }

  @Test
  void losersInAJournalAreAccountedFor() {
    LosingWrites losers = with(Set.of(FIRST, SECOND), 0);
    assertEquals(new LosingWrites(2, List.of(), 0), losers);
    assertEquals(Verdict.ACCOUNTED, losers.verdict(Journal.AMPLE));
  }

  @Test
  void aLoserInNoJournalIsLost() {
    LosingWrites losers = with(Set.of(SECOND), 0);
    assertEquals(List.of(FIRST), losers.missing());
    assertEquals(Verdict.LOST, losers.verdict(Journal.AMPLE));
  }

  @Test
  void otherWritesInTheJournalDoNotStandInForALoser() {
    Set<Write> others = Set.of(SECOND, LAST, new Write("other", "1"), new Write("k", "unknown"));
    assertEquals(Verdict.LOST, with(others, 0).verdict(Journal.AMPLE));
  }

  @Test
  void aSmallJournalMayMissOnlyAsManyWritesAsItEvicted() {
    assertEquals(Verdict.ACCOUNTED, with(Set.of(), 2).verdict(Journal.SMALL));
    assertEquals(Verdict.LOST, with(Set.of(), 1).verdict(Journal.SMALL));
  }

  @Test
  void evictionsFromAnAmpleJournalDoNotAccountForMissingWrites() {
    assertEquals(Verdict.LOST, with(Set.of(SECOND), 5).verdict(Journal.AMPLE));
  }

  @Test
  void aRunWithoutLosingWritesIsUncontested() {
    LosingWrites none = LosingWrites.of(Set.of(LAST), Set.of(LAST), Set.of(), 0);
    assertEquals(Verdict.UNCONTESTED, none.verdict(Journal.AMPLE));
    assertEquals(Verdict.UNCONTESTED, none.verdict(Journal.SMALL));
  }

  @Test
  void aSmallJournalThatHoldsAllLosingWritesIsUnfilled() {
    assertEquals(Verdict.UNFILLED, with(Set.of(FIRST, SECOND), 0).verdict(Journal.SMALL));
  }
}

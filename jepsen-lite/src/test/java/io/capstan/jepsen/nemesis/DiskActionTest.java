package io.capstan.jepsen.nemesis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.jepsen.cluster.Node;
import io.capstan.jepsen.store.NodeDisk;
import io.capstan.jepsen.store.NodeDisk.Condition;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

class DiskActionTest {
  /** The calls made to the node and its disk. */
  private final List<String> done = new ArrayList<>();

  private final Set<Condition> encountered = EnumSet.noneOf(Condition.class);
  private long nanos;

  private DiskAction action(Condition condition) {
    return new DiskAction(
        () -> nanos, node(), disk(), condition, node -> done.add("await " + node.id()));
  }

  private NodeDisk disk() {
    return new NodeDisk() {
      @Override
      public void set(Condition condition) {
        done.add(condition.name());
      }

      @Override
      public boolean wasEncountered(Condition condition) {
        return encountered.contains(condition);
      }
    };
  }

  private Node node() {
    return new Node() {
      @Override
      public String id() {
        return "n1";
      }

      @Override
      public void start() {
        done.add("start");
      }

      @Override
      public boolean isAlive() {
        return true;
      }

      @Override
      public boolean isPaused() {
        return false;
      }

      @Override
      public void kill() {
        done.add("kill");
      }

      @Override
      public void pause() {
        done.add("pause");
      }

      @Override
      public void resume() {
        done.add("resume");
      }

      @Override
      public String tail(int lines) {
        return "";
      }
    };
  }

  @Test
  void theFaultIsActiveOnceTheNodeEncountersIt() {
    DiskAction action = action(Condition.FULL);
    action.inject();
    encountered.add(Condition.WELL);
    assertEquals(OptionalLong.empty(), action.activeSince());
    nanos = 5;
    encountered.add(Condition.FULL);
    assertEquals(OptionalLong.of(5), action.activeSince());
    nanos = 6;
    assertEquals(OptionalLong.of(5), action.activeSince());
  }

  @Test
  void theFaultIsInactiveOnceTheConditionClears() {
    DiskAction action = action(Condition.SLOW);
    action.inject();
    encountered.add(Condition.SLOW);
    assertEquals(OptionalLong.of(0), action.activeSince());
    encountered.remove(Condition.SLOW);
    assertEquals(OptionalLong.empty(), action.activeSince());
  }

  @Test
  void aNodeIsRestartedAfterItsFailedDiskRecovers() {
    for (Condition failed : List.of(Condition.FULL, Condition.FSYNC_FAILS)) {
      done.clear();
      DiskAction action = action(failed);
      action.inject();
      action.end();
      assertEquals(List.of(failed.name(), "WELL", "kill", "start", "await n1"), done);
    }
  }

  @Test
  void aNodeIsNotRestartedAfterASlowDiskFault() {
    DiskAction action = action(Condition.SLOW);
    action.inject();
    action.end();
    assertEquals(List.of("SLOW", "WELL"), done);
  }

  @Test
  void theFaultIsHealedOnceTheNodeUsesTheHealthyDisk() {
    DiskAction action = action(Condition.SLOW);
    action.inject();
    encountered.add(Condition.SLOW);
    action.end();
    assertEquals(OptionalLong.empty(), action.healedSince());
    nanos = 9;
    encountered.add(Condition.WELL);
    assertEquals(OptionalLong.of(9), action.healedSince());
    assertTrue(action.nodes().contains("n1"));
  }
}

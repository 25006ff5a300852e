package io.capstan.session;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class BoundedFloorsTest {
  private static final int LIMIT = 5;

  /** A simple reference implementation. */
  private static final class Model {
    private final TreeMap<Integer, Integer> listed = new TreeMap<>();
    private int forgotten = -1;

    void merge(Map<Integer, Integer> more, int alsoForgotten) {
      more.forEach((key, floor) -> listed.merge(key, floor, Math::max));
      forgotten = Math.max(forgotten, alsoForgotten);
      listed.values().removeIf(floor -> floor <= forgotten);
      while (listed.size() > LIMIT) {
        forgotten = Collections.min(listed.values());
        listed.values().removeIf(floor -> floor <= forgotten);
      }
    }
  }

  @Test
  void randomOperationsMatchTheReferenceModel() {
    SplittableRandom random = new SplittableRandom(1);
    for (int run = 0; run < 300; run++) {
      BoundedFloors<Integer, Integer> floors = BoundedFloors.none(LIMIT);
      Model model = new Model();
      for (int step = 0; step < 30; step++) {
        Map<Integer, Integer> some = new HashMap<>();
        for (int i = random.nextInt(2 * LIMIT); i > 0; i--) {
          some.put(random.nextInt(12), step + random.nextInt(10));
        }
        floors = change(floors, model, some, random.nextInt(3));
        assertEquals(model.listed, listed(floors));
        assertEquals(model.forgotten, floors.forgotten().orElse(-1));
        assertEquals(
            model.listed.values().stream().reduce(model.forgotten, Math::max),
            floors.highest().orElse(-1));
      }
    }
  }

  private static BoundedFloors<Integer, Integer> change(
      BoundedFloors<Integer, Integer> floors, Model model, Map<Integer, Integer> some, int kind) {
    BoundedFloors<Integer, Integer> other =
        BoundedFloors.<Integer, Integer>none(LIMIT).raiseAll(some);
    Map<Integer, Integer> listed = listed(other);
    switch (kind) {
      case 0 -> {
        model.merge(some, -1);
        return floors.raiseAll(some);
      }
      case 1 -> {
        model.merge(listed, other.forgotten().orElse(-1));
        return floors.merge(other);
      }
      default -> {
        model
            .listed
            .entrySet()
            .removeIf(each -> listed.getOrDefault(each.getKey(), -1) >= each.getValue());
        return floors.without(other);
      }
    }
  }

  private static Map<Integer, Integer> listed(BoundedFloors<Integer, Integer> floors) {
    Map<Integer, Integer> listed = new HashMap<>();
    floors.listed().forEach(each -> listed.put(each.getKey(), each.getValue()));
    listed.forEach((key, floor) -> assertEquals(floor, floors.get(key)));
    return listed;
  }
}

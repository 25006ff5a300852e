package io.capstan.server.coordinator.request;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.IntPredicate;

/** An ascending list of positions in a pack. Not thread-safe while it grows. */
public final class PackPositions {
  private int[] positions;
  private int size;

  public PackPositions() {
    this.positions = new int[8];
  }

  /** Returns every position of a pack of the given size. */
  public static PackPositions all(int size) {
    PackPositions all = new PackPositions();
    for (int position = 0; position < size; position++) {
      all.add(position);
    }
    return all;
  }

  public void add(int position) {
    if (size == positions.length) {
      positions = Arrays.copyOf(positions, 4 * size);
    }
    positions[size++] = position;
  }

  public int size() {
    return size;
  }

  public int get(int index) {
    return positions[Objects.checkIndex(index, size)];
  }

  /** Returns the positions whose index in this list passes a test. */
  public PackPositions filter(IntPredicate test) {
    PackPositions passed = new PackPositions();
    for (int i = 0; i < size; i++) {
      if (test.test(i)) {
        passed.add(positions[i]);
      }
    }
    return passed;
  }

  /** Returns the total size of the strings at these positions. */
  public long bytes(List<ByteString> all) {
    long bytes = 0;
    for (int i = 0; i < size; i++) {
      bytes += all.get(positions[i]).size();
    }
    return bytes;
  }

  /** Returns the elements at these positions of one of the pack's lists. */
  public <T> List<T> select(List<T> all) {
    if (size == all.size()) {
      return all;
    }
    List<T> selected = new ArrayList<>(size);
    for (int i = 0; i < size; i++) {
      selected.add(all.get(positions[i]));
    }
    return selected;
  }
}

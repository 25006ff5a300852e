package io.capstan.client.shell.admin.keyspace;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.UsageGroup;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The sums of a keyspace's groups, in bounded memory. Once that is full, new groups count only
 * toward the total, so the sums of the groups that are kept stay exact. Not thread-safe.
 */
final class UsageTotals {
  private static final int GROUP_BYTES = 128;

  private final Map<ByteString, UsageGroup> groups = new HashMap<>();
  private long bytesLeft;
  private UsageGroup total = UsageGroup.getDefaultInstance();
  private boolean hasDropped;

  UsageTotals(long memoryBytes) {
    this.bytesLeft = memoryBytes;
  }

  void add(UsageGroup group) {
    total = plus(total, group);
    if (groups.containsKey(group.getName())) {
      groups.merge(group.getName(), group, UsageTotals::plus);
    } else if (bytesLeft > 0) {
      bytesLeft -= GROUP_BYTES + group.getName().size();
      groups.put(group.getName(), group);
    } else {
      hasDropped = true;
    }
  }

  private static UsageGroup plus(UsageGroup sum, UsageGroup more) {
    return sum.toBuilder()
        .setRows(sum.getRows() + more.getRows())
        .setBytes(sum.getBytes() + more.getBytes())
        .build();
  }

  UsageGroup total() {
    return total;
  }

  int groupsKept() {
    return groups.size();
  }

  /** Returns true if there were more groups than were kept, so that the largest may be missing. */
  boolean hasDropped() {
    return hasDropped;
  }

  List<UsageGroup> largest(int count) {
    return groups.values().stream()
        .sorted(
            Comparator.comparingLong(UsageGroup::getBytes)
                .reversed()
                .thenComparing(UsageGroup::getName, KeyRanges.ORDER))
        .limit(count)
        .toList();
  }

  /** Returns the sum of all groups but the given ones. */
  UsageGroup others(List<UsageGroup> shown) {
    return UsageGroup.newBuilder()
        .setRows(total.getRows() - shown.stream().mapToLong(UsageGroup::getRows).sum())
        .setBytes(total.getBytes() - shown.stream().mapToLong(UsageGroup::getBytes).sum())
        .build();
  }
}

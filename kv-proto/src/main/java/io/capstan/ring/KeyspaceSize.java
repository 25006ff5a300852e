package io.capstan.ring;

import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceSpace;
import io.capstan.v1.SliceRange;
import io.capstan.v1.SlicesSize;
import io.capstan.v1.SpaceReport;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * The size of a keyspace in the whole cluster, combined from the reports of the nodes.
 *
 * @param rows the number of live rows, or empty if no report covers some slice
 * @param bytes the logical size: the keys and values of those rows, each counted once
 * @param bytesAtLeast the lower figure if replicas disagree, which one that is behind cannot raise
 * @param bytesAtMost the higher figure, which an inconclusive sample can also provide
 * @param sampled true if the rows or bytes are estimates instead of exact counts
 * @param nodes the number of nodes that the disk figures cover; if 0, those are unknown
 * @param diskBytes the disk space of all replicas, including feeds but without garbage
 * @param feedBytes the part of {@code diskBytes} that belongs to the change feed
 * @param garbageBytes the disk space that a compaction would free
 */
public record KeyspaceSize(
    OptionalLong rows,
    OptionalLong bytes,
    OptionalLong bytesAtLeast,
    OptionalLong bytesAtMost,
    boolean sampled,
    int nodes,
    long diskBytes,
    long feedBytes,
    long garbageBytes) {

  /** Returns the size of every given keyspace by name, from one report per node. */
  public static Map<String, KeyspaceSize> of(
      List<Keyspace> keyspaces, Collection<SpaceReport> reports) {
    Map<String, List<KeyspaceSpace>> byName =
        reports.stream()
            .flatMap(report -> report.getKeyspacesList().stream())
            .collect(Collectors.groupingBy(KeyspaceSpace::getKeyspace));
    Map<String, KeyspaceSize> sizes = new LinkedHashMap<>();
    for (Keyspace keyspace : keyspaces) {
      List<KeyspaceSpace> nodes =
          byName.getOrDefault(keyspace.getName(), List.of()).stream()
              .filter(
                  n -> n.getIncarnation() == 0 || n.getIncarnation() == keyspace.getIncarnation())
              .toList();
      sizes.put(keyspace.getName(), combine(nodes));
    }
    return sizes;
  }

  private static KeyspaceSize combine(List<KeyspaceSpace> nodes) {
    List<SlicesSize> parts = nodes.stream().flatMap(node -> node.getSizesList().stream()).toList();
    return new KeyspaceSize(
        total(parts, SlicesSize::hasRows, SlicesSize::getRows, true),
        total(parts, SlicesSize::hasBytes, SlicesSize::getBytes, true),
        total(parts, SlicesSize::hasBytes, SlicesSize::getBytes, false),
        total(
            parts,
            part -> part.hasBytes() || part.hasBytesMax(),
            part -> part.hasBytes() ? part.getBytes() : part.getBytesMax(),
            true),
        parts.stream().anyMatch(SlicesSize::getSampled),
        nodes.size(),
        nodes.stream().mapToLong(KeyspaceSpace::getLiveBytes).sum(),
        nodes.stream().mapToLong(KeyspaceSpace::getFeedBytes).sum(),
        nodes.stream().mapToLong(KeyspaceSpace::getReclaimableBytes).sum());
  }

  /**
   * Sums ranges that cover every slice once. The nodes can disagree on the ranges during a split or
   * move, in which case the largest or else the smallest sum counts.
   */
  private static OptionalLong total(
      List<SlicesSize> parts,
      Predicate<SlicesSize> isKnown,
      ToLongFunction<SlicesSize> figure,
      boolean upper) {
    Map<SliceRange, List<SlicesSize>> replicas =
        parts.stream()
            .filter(part -> isKnown.test(part) && SliceRanges.isValid(part.getSlices()))
            .collect(Collectors.groupingBy(SlicesSize::getSlices));
    List<SliceRange> ranges = new ArrayList<>(replicas.keySet());
    ranges.sort(Comparator.comparingInt(SliceRange::getFirst));
    Map<Integer, Long> sumBefore = new LinkedHashMap<>(Map.of(0, 0L));
    for (SliceRange range : ranges) {
      Long before = sumBefore.get(range.getFirst());
      if (before != null && range.getCount() > 0) {
        long sum = before + median(replicas.getOrDefault(range, List.of()), figure, upper);
        sumBefore.merge(SliceRanges.end(range), sum, upper ? Math::max : Math::min);
      }
    }
    Long all = sumBefore.get(Token.SLICES);
    return all == null ? OptionalLong.empty() : OptionalLong.of(all);
  }

  /** Returns the upper or lower median, which disregards a minority of replicas that are behind. */
  private static long median(
      List<SlicesSize> replicas, ToLongFunction<SlicesSize> figure, boolean upper) {
    return replicas.stream()
        .mapToLong(figure)
        .sorted()
        .toArray()[(replicas.size() - (upper ? 0 : 1)) / 2];
  }
}

package io.capstan.jepsen.nemesis;

import io.capstan.jepsen.power.DiskFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** A power failure of one node or of all, whose disks have the given file system. */
public record PowerFault(DiskFormat format, boolean hitsAll) {
  static final List<PowerFault> ALL =
      Stream.of(DiskFormat.values())
          .flatMap(format -> Stream.of(new PowerFault(format, false), new PowerFault(format, true)))
          .toList();

  /** Returns the power fault with this name, if there is one. */
  public static Optional<PowerFault> of(String fault) {
    return ALL.stream().filter(each -> each.word().equals(fault)).findFirst();
  }

  String word() {
    return "power-" + format.word() + (hitsAll ? "-all" : "");
  }

  String description() {
    return "%s power on %s, with torn writes"
        .formatted(hitsAll ? "all nodes lose" : "a node loses", format.word());
  }
}

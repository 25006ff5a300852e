package io.capstan.server.membership;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.Node;
import java.util.Collection;

/**
 * The rules by which a node that says its name is taken for the one that is known by it, or refused
 * (protocols.md R4). Pure.
 *
 * <p>A name belongs to one disk: a node that returns with another one would vote without what it
 * promised before.
 */
final class Newcomers {
  private Newcomers() {}

  /**
   * Checks a node that wants to be a member against those that are: whoever bears a member's name
   * must be that member, with its disk and its addresses.
   *
   * @throws CapstanException NODE_ID_TAKEN or DISK_REPLACED; INVALID_ARGUMENT for another address
   */
  static void checkKnown(Collection<Node> members, Node caller) {
    checkDisk(members, caller);
    for (Node member : members) {
      if (member.getId().equals(caller.getId()) && !sameAddresses(member, caller)) {
        throw moved(member, caller);
      }
    }
  }

  /**
   * Checks a node against the members: whoever bears a member's name must bring its disk.
   *
   * @throws CapstanException NODE_ID_TAKEN or DISK_REPLACED
   */
  static void checkDisk(Collection<Node> members, Node caller) {
    for (Node member : members) {
      if (member.getId().equals(caller.getId())
          && !member.getIncarnation().equals(caller.getIncarnation())) {
        throw taken(member, caller);
      }
    }
  }

  /** Whether two accounts of a node have it in the same place. */
  static boolean sameAddresses(Node a, Node b) {
    return withAddressesOf(a, b).equals(a);
  }

  /** A member where another account of it has it. */
  static Node withAddressesOf(Node member, Node moved) {
    return member.toBuilder()
        .setAddress(moved.getAddress())
        .setRaftAddress(moved.getRaftAddress())
        .setAdminAddress(moved.getAdminAddress())
        .build();
  }

  /**
   * Checks a node against the configured first members, whose disks are not known yet: whoever
   * bears one's name must be at its address.
   *
   * @throws CapstanException NODE_ID_TAKEN
   */
  static void checkExpected(Collection<Node> first, Node caller) {
    for (Node node : first) {
      if (node.getId().equals(caller.getId()) && !node.getAddress().equals(caller.getAddress())) {
        throw taken(node, caller);
      }
    }
  }

  /** The refusal of a node that bears another one's name. */
  static CapstanException taken(Node known, Node caller) {
    if (known.getAddress().equals(caller.getAddress())) {
      return CapstanException.of(
          Failure.DISK_REPLACED,
          "node '%s' at %s is known with disk %s, but came back with disk %s: its data directory was lost or replaced. Start it with its old directory. If that is lost, run kv admin node rejoin %s and start the node again, or start it with --rejoin=true"
              .formatted(
                  known.getId(),
                  known.getAddress(),
                  known.getIncarnation(),
                  caller.getIncarnation(),
                  known.getId()));
    }
    return CapstanException.of(
        Failure.NODE_ID_TAKEN,
        "node id '%s' belongs to the node at %s; the one at %s must use another node-id"
            .formatted(known.getId(), known.getAddress(), caller.getAddress()));
  }

  private static CapstanException moved(Node known, Node caller) {
    return CapstanException.of(
        Failure.INVALID_ARGUMENT,
        "the cluster knows node '%s' at %s, but it is configured for %s; give it its old address and ports back"
            .formatted(known.getId(), addresses(known), addresses(caller)));
  }

  private static String addresses(Node node) {
    return "%s (Raft: %s)".formatted(node.getAddress(), node.getRaftAddress());
  }
}

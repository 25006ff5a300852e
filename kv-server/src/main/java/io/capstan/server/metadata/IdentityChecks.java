package io.capstan.server.metadata;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.Node;
import java.util.Collection;

/**
 * Pure checks of a node's claimed identity against the known members (elections.md R4).
 *
 * <p>A node ID is bound to one disk, because a node that returned with another disk would vote
 * without remembering its earlier promises.
 */
final class IdentityChecks {
  private IdentityChecks() {}

  /**
   * Checks a joining node against the members. A node with a member's ID must have that member's
   * disk and addresses.
   *
   * @throws CapstanException NODE_ID_TAKEN or DISK_REPLACED, or INVALID_ARGUMENT if the addresses
   *     differ
   */
  static void checkKnown(Collection<Node> members, Node caller) {
    checkDisk(members, caller);
    for (Node member : members) {
      if (member.getId().equals(caller.getId()) && !sameAddresses(member, caller)) {
        throw moved(member, caller);
      }
    }
  }

  /** Throws NODE_ID_TAKEN or DISK_REPLACED if a node has a member's ID but another disk. */
  static void checkDisk(Collection<Node> members, Node caller) {
    for (Node member : members) {
      if (member.getId().equals(caller.getId())
          && !member.getIncarnation().equals(caller.getIncarnation())) {
        throw taken(member, caller);
      }
    }
  }

  static boolean sameAddresses(Node a, Node b) {
    return withAddressesOf(a, b).equals(a);
  }

  /** Returns {@code member} with the addresses of {@code moved}. */
  static Node withAddressesOf(Node member, Node moved) {
    return member.toBuilder()
        .setAddress(moved.getAddress())
        .setRaftAddress(moved.getRaftAddress())
        .setAdminAddress(moved.getAdminAddress())
        .build();
  }

  /**
   * Throws NODE_ID_TAKEN if a node has an initial member's ID but another address. The disks of the
   * initial members are not known yet.
   */
  static void checkExpected(Collection<Node> first, Node caller) {
    for (Node node : first) {
      if (node.getId().equals(caller.getId()) && !node.getAddress().equals(caller.getAddress())) {
        throw taken(node, caller);
      }
    }
  }

  /** Returns the error for a node that claims another node's ID. */
  static CapstanException taken(Node known, Node caller) {
    if (known.getMayRejoin()) {
      return CapstanException.of(
          Failure.DISK_REPLACED,
          "node '%s' has permission to rejoin with a new disk, and the node at %s is not a member until it has rejoined"
              .formatted(known.getId(), caller.getAddress()));
    }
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
        "the cluster knows node '%s' at %s, but it is configured for %s; restore its previous address and ports"
            .formatted(known.getId(), addresses(known), addresses(caller)));
  }

  private static String addresses(Node node) {
    return "%s (Raft: %s)".formatted(node.getAddress(), node.getRaftAddress());
  }
}

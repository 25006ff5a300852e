package io.capstan.ring;

/**
 * The attributes of a node that determine placement.
 *
 * @param id a non-empty id that is unique in the cluster
 * @param zone the failure domain, such as a rack or a data center; the empty string is an ordinary
 *     zone
 * @param weight the node's relative share of the replicas, from 1 to {@value #WEIGHT_MAX}
 * @param region the site that contains the zone, or empty; placement ignores regions unless every
 *     member has one
 */
public record Member(String id, String zone, int weight, String region) {
  /** The maximum weight. */
  public static final int WEIGHT_MAX = 1_000;

  /** Creates a member without a region. */
  public Member(String id, String zone, int weight) {
    this(id, zone, weight, "");
  }

  public Member {
    if (id.isEmpty()) {
      throw new IllegalArgumentException("the member has no id");
    }
    if (weight < 1 || weight > WEIGHT_MAX) {
      throw new IllegalArgumentException(
          "weight of " + id + " is " + weight + ", not 1 to " + WEIGHT_MAX);
    }
  }
}

package io.capstan.client.routing;

/** The replicas of a shard that a request should be routed to. */
public enum Affinity {
  /** The leader. A follower redirects the request to it. */
  LEADER,
  /** The preferred node, then nearby replicas. The leader is the busiest, so it comes last. */
  ANY_LEADER_LAST,
  /** The preferred node, then nearby replicas. Followers would wait, so the leader comes first. */
  ANY_LEADER_FIRST,
  /** The preferred node, then any other replica. */
  ANY,
  /** Like ANY, but stays in the client's region while a replica there responds. */
  OWN_REGION,
  /** Like LEADER, but first a voter in the client's region if the leader is elsewhere. */
  LOCAL_VOTER
}

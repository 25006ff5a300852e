package io.capstan.sim.strong.cluster;

import io.capstan.server.node.Substitutes;

/**
 * A planted bug in the model of the log: leaders announce commits that they have not applied, so a
 * follower can show an entry that a paused cut omits (reads.md R31).
 */
public final class UnappliedCommits implements Substitutes {}

package io.capstan.server.core;

import io.capstan.log.v1.Command;

/**
 * The identity of a session within a shard. Ids are unique only in the shard that issued them.
 *
 * @param shard the shard that opened the session, or {@link #OWN}
 */
public record SessionKey(int shard, long id) {
  /** Stands for the shard that stores the session. */
  public static final int OWN = -1;

  static SessionKey of(Command command) {
    return new SessionKey(
        command.hasSessionShard() ? command.getSessionShard() : OWN, command.getSession());
  }
}

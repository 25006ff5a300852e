package io.capstan.server.strong.raft.transport;

/**
 * A peer's reply.
 *
 * @param hasReaders for an append, whether the follower may be serving reads
 * @param unfitToLead for an append, see {@link RaftHandler#isUnfitToLead}
 */
public record RaftReply<R>(R body, boolean hasReaders, boolean unfitToLead) {}

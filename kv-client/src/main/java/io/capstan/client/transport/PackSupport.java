package io.capstan.client.transport;

import io.capstan.v1.ResponseFrame;

/**
 * The packed items that a node has announced on a stream.
 *
 * @param mixed whether a pack may span sessions, replica sets and, for gets, shards
 */
record PackSupport(boolean gets, boolean eventualPuts, boolean strongPuts, boolean mixed) {
  static final PackSupport NONE = new PackSupport(false, false, false, false);

  static PackSupport of(ResponseFrame frame) {
    return new PackSupport(
        frame.getAcceptsPackedGets(),
        frame.getAcceptsPackedPuts(),
        frame.getAcceptsStrongPuts(),
        frame.getAcceptsMixedPacks());
  }
}

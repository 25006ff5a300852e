package io.capstan.sim;

import com.google.protobuf.ByteString;
import io.capstan.client.session.HeldToken;
import io.capstan.version.Stamp;

/** Hooks with which tests plant bugs in the simulated clients. The defaults change nothing. */
interface ClientBugs {
  ClientBugs NONE = new ClientBugs() {};

  /** Overrides the stamp that a client has issued for a write. */
  default Stamp stamp(String client, Stamp own) {
    return own;
  }

  /** Overrides the floors that a session sends with a read of a CRDT. */
  default ByteString floor(HeldToken session, ByteString own) {
    return own;
  }
}

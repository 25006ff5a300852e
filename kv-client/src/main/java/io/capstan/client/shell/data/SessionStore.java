package io.capstan.client.shell.data;

import io.capstan.session.SessionToken;
import java.io.IOException;

/** Storage for the session token that successive commands share. */
public interface SessionStore {
  SessionToken read();

  /** Merges a token into the saved token. */
  void merge(SessionToken seen) throws IOException;
}

package io.capstan.client.shell.data;

import io.capstan.client.CapstanClient;
import java.util.Optional;
import java.util.function.Function;

/** The kv shell's client, shared with the commands that run in the shell. Thread-safe. */
public interface SharedClient {
  /** Runs {@code work} with the client and leaves the client open. */
  <T> T use(Function<CapstanClient, T> work);

  /** Returns the shell's connection options, which are the defaults for each command. */
  ConnectionFlags connection();

  /** Returns the session shared by all commands, or empty if each command has its own. */
  Optional<SessionStore> session();
}

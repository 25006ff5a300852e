package io.capstan.faults;

import io.capstan.server.config.ConfigException;
import io.capstan.server.config.Fault;
import io.capstan.server.node.FaultProvider;
import io.capstan.server.node.Seams;
import io.capstan.server.node.Substitutes;
import java.util.Optional;

/**
 * A fault without an argument that violates one guarantee by replacing server components. A checker
 * must detect it from the responses that clients receive. Thread-safe.
 */
interface BrokenMode extends FaultProvider, Substitutes {
  /** Returns the fault's name in the {@code faults} setting. */
  String name();

  @Override
  default Optional<Seams> inject(Fault fault, Seams machine) {
    if (!fault.name().equals(name())) {
      return Optional.empty();
    }
    if (!fault.argument().isEmpty()) {
      throw new ConfigException(
          "The fault %s takes no argument; \"%s\" was given.".formatted(name(), fault.argument()));
    }
    return Optional.of(machine.with(this));
  }
}

package io.capstan.server.node;

import io.capstan.server.config.Fault;
import java.util.Optional;

/**
 * Service provider interface for fault injection in Capstan's own tests. Implementations are found
 * by {@link java.util.ServiceLoader} in JARs that are not part of any release.
 */
public interface FaultProvider {
  /**
   * Injects a fault into a node's environment.
   *
   * @return the environment with the fault, or empty if this provider does not know the fault
   * @throws io.capstan.server.config.ConfigException if the fault's argument is invalid
   */
  Optional<Seams> inject(Fault fault, Seams machine);
}

package io.capstan.server;

import io.capstan.server.config.ConfigException;
import io.capstan.server.config.Fault;
import io.capstan.server.node.FaultProvider;
import io.capstan.server.node.Seams;
import java.util.List;
import java.util.Optional;

final class Faults {
  private Faults() {}

  /**
   * Returns the environment with all faults injected.
   *
   * @throws ConfigException if no provider knows a fault, which is always the case in a release
   */
  static Seams inject(List<Fault> faults, Seams machine, Iterable<FaultProvider> providers) {
    Seams faulty = machine;
    for (Fault fault : faults) {
      faulty = inject(fault, faulty, providers);
    }
    return faulty;
  }

  private static Seams inject(Fault fault, Seams machine, Iterable<FaultProvider> providers) {
    for (FaultProvider provider : providers) {
      Optional<Seams> faulty = provider.inject(fault, machine);
      if (faulty.isPresent()) {
        return faulty.get();
      }
    }
    throw new ConfigException(
        "Cannot inject the fault \"%s\". Faults are for Capstan's own tests and need a jar that is not part of any release; remove the setting faults."
            .formatted(fault.name()));
  }
}

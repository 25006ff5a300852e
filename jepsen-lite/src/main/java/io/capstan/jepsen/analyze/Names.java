package io.capstan.jepsen.analyze;

import io.capstan.jepsen.run.Stores;
import io.capstan.jepsen.workload.Workloads;
import java.util.Iterator;

/** The candidate values of options, for help text and shell completion. */
final class Names {
  private Names() {}

  static final class WorkloadNames implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return Workloads.NAMES.iterator();
    }
  }

  static final class Targets implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return Stores.TARGETS.iterator();
    }
  }

  static final class Backends implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return Stores.BACKENDS.iterator();
    }
  }
}

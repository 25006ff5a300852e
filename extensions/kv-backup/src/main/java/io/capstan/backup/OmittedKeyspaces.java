package io.capstan.backup;

import io.capstan.backup.archive.Archive;
import io.capstan.backup.archive.Chain;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.Terminal;
import io.capstan.v1.Mode;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** The warning that a restore covers only a part of the keyspaces that transactions wrote. */
final class OmittedKeyspaces {
  private OmittedKeyspaces() {}

  /** Warns of the transactions that the archive has seen. */
  static void warn(Archive archive, RestorePlan plan, ClusterView live, Terminal terminal)
      throws IOException {
    var origin = new ClusterView(plan.newestBackup().getCluster());
    List<ClusterView> views =
        origin.incarnation() == live.incarnation() ? List.of(origin, live) : List.of(origin);
    for (RestoreSource source : plan.sources()) {
      Set<Integer> written = new HashSet<>();
      if (source.keyspace().getMode() == Mode.MODE_STRONG) {
        for (Chain chain :
            archive.chains(Chain.prefix(origin, source.keyspace().getIncarnation()))) {
          written.addAll(chain.state().getWrittenKeyspacesList());
        }
      }
      Set<String> omitted = new TreeSet<>();
      views.stream()
          .flatMap(view -> view.keyspaces().stream())
          .filter(other -> written.contains(other.getIncarnation()))
          .forEach(other -> omitted.add(other.getName()));
      for (RestoreSource other : plan.sources()) {
        omitted.remove(other.name());
        if (written.contains(other.keyspace().getIncarnation())
            && !other.isSimultaneousWith(source)
            && other.millis() <= source.millis()) {
          terminal.warn(
              "transactions in keyspace \"%s\" also wrote %s, which is restored only until %s; later ones can be incomplete"
                  .formatted(source.name(), other.name(), other.time()));
        }
      }
      if (!omitted.isEmpty()) {
        terminal.warn(
            "transactions in keyspace \"%s\" also wrote %s, which this restore leaves out; to keep them whole, add: -k %s"
                .formatted(
                    source.name(), String.join(" and ", omitted), String.join(" -k ", omitted)));
      }
    }
  }
}

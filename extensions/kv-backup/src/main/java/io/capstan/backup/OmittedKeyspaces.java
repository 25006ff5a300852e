package io.capstan.backup;

import io.capstan.backup.archive.Chain;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.Terminal;
import io.capstan.v1.Keyspace;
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
  static void warn(
      BackupRepository backups,
      BackupManifest backup,
      Set<Keyspace> restored,
      ClusterView live,
      Terminal terminal)
      throws IOException {
    var source = new ClusterView(backup.getCluster());
    List<ClusterView> views =
        source.incarnation() == live.incarnation() ? List.of(source, live) : List.of(source);
    for (Keyspace keyspace :
        restored.stream().filter(each -> each.getMode() == Mode.MODE_STRONG).toList()) {
      Set<Integer> written = new HashSet<>();
      for (Chain chain :
          backups.archive().chains(Chain.prefix(source, keyspace.getIncarnation()))) {
        written.addAll(chain.state().getWrittenKeyspacesList());
      }
      Set<String> omitted = new TreeSet<>();
      views.stream()
          .flatMap(view -> view.keyspaces().stream())
          .filter(other -> written.contains(other.getIncarnation()))
          .forEach(other -> omitted.add(other.getName()));
      restored.forEach(other -> omitted.remove(other.getName()));
      if (!omitted.isEmpty()) {
        terminal.warn(
            "transactions in keyspace \"%s\" also wrote %s, which this restore leaves out; to keep them whole, add: -k %s"
                .formatted(
                    keyspace.getName(),
                    String.join(" and ", omitted),
                    String.join(" -k ", omitted)));
      }
    }
  }
}

package io.capstan.server.frontend.console;

import io.capstan.protocol.FeedOptions;
import io.capstan.server.frontend.rest.keyspaces.KeyspaceJson;
import io.capstan.util.JsonWriter;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceSpace;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The JSON writer for each keyspace's options, and its size summed over the nodes that report it.
 */
final class KeyspacesJson {
  private KeyspacesJson() {}

  static void write(JsonWriter json, ClusterAnswers answers) {
    List<GetNodeStatusResponse> reports =
        answers.members().stream()
            .flatMap(member -> member.status().stream())
            .filter(GetNodeStatusResponse::hasSpace)
            .toList();
    Map<String, List<KeyspaceSpace>> sizes =
        reports.stream()
            .flatMap(status -> status.getSpace().getKeyspacesList().stream())
            .collect(Collectors.groupingBy(KeyspaceSpace::getKeyspace));
    json.field("epoch", answers.state().epoch())
        .field("nodes", answers.members().size())
        .field("nodes_reporting", reports.size())
        .objects(
            "keyspaces",
            answers.state().metadata().getKeyspacesList(),
            (item, keyspace) ->
                keyspace(item, keyspace, sizes.getOrDefault(keyspace.getName(), List.of())));
  }

  private static void keyspace(JsonWriter json, Keyspace keyspace, List<KeyspaceSpace> sizes) {
    KeyspaceJson.write(json, keyspace);
    OptionNotes.write(json, keyspace);
    json.field("live_bytes", sizes.stream().mapToLong(KeyspaceSpace::getLiveBytes).sum())
        .field(
            "reclaimable_bytes", sizes.stream().mapToLong(KeyspaceSpace::getReclaimableBytes).sum())
        .fieldIf(
            FeedOptions.isOn(keyspace),
            "feed_bytes",
            sizes.stream().mapToLong(KeyspaceSpace::getFeedBytes).sum());
  }
}

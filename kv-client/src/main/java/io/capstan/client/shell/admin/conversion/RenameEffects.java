package io.capstan.client.shell.admin.conversion;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.admin.NodeAnswers;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.User;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The changes that a keyspace's new name has for applications. */
public final class RenameEffects {
  private static final String RATES = "limit-keyspace-rates";

  private RenameEffects() {}

  /** Blocks until the keyspace's consumers, grants and rate limits are known. */
  public static List<Effect> fetch(CapstanClient client, String name, String newName) {
    Optional<List<User>> users =
        client
            .admin()
            .users()
            .thenApply(Optional::of)
            .exceptionally(notPermitted -> Optional.empty())
            .toCompletableFuture()
            .join();
    List<Effect> effects = of(name, newName, ConversionSurvey.consumers(client, name), users);
    List<String> limiting = limitingNodes(client, name);
    if (!limiting.isEmpty()) {
      effects.add(
          new Effect(
              "limits",
              "The setting %s of %s names %s, and will no longer apply. To keep a limit, first run: kv keyspace alter %s --max-rate N"
                  .formatted(RATES, String.join(", ", limiting), name, name)));
    }
    return effects;
  }

  /** Returns the nodes whose settings limit the keyspace, among those that show their settings. */
  private static List<String> limitingNodes(CapstanClient client, String name) {
    var request = GetNodeStatusRequest.newBuilder().setSettings(true).build();
    return NodeAnswers.ask(client, node -> client.admin().nodeStatus(node, request))
        .toCompletableFuture()
        .join()
        .responses()
        .entrySet()
        .stream()
        .filter(node -> limits(node.getValue(), name))
        .map(Map.Entry::getKey)
        .toList();
  }

  private static boolean limits(GetNodeStatusResponse node, String name) {
    return node.getSettingsList().stream()
        .filter(setting -> setting.getName().equals(RATES))
        .flatMap(setting -> Stream.of(setting.getValue().split(",", -1)))
        .anyMatch(limit -> limit.split("=", -1)[0].strip().equals(name));
  }

  /** Returns the effects. An empty optional stands for a list that the caller may not read. */
  private static List<Effect> of(
      String name, String newName, Optional<List<String>> consumers, Optional<List<User>> users) {
    List<Effect> effects = new ArrayList<>();
    effects.add(
        new Effect(
            "name",
            "Applications must change to the new name. An ensure of %s would create an empty keyspace."
                .formatted(name)));
    if (consumers.isEmpty()) {
      effects.add(
          new Effect(
              "consumers",
              "Any consumers lose their bookmarks. They could not be listed; see: kv consumer list"));
    }
    for (String consumer : consumers.orElse(List.of())) {
      effects.add(
          new Effect(
              "consumers",
              "Consumer %s keeps its bookmark, and continues once it is restarted with %s."
                  .formatted(consumer, newName)));
    }
    if (users.isEmpty()) {
      effects.add(new Effect("grants", "Any grants on %s move to %s.".formatted(name, newName)));
    }
    for (User user : users.orElse(List.of())) {
      if (user.getGrantsList().stream().anyMatch(grant -> grant.getKeyspace().equals(name))) {
        effects.add(
            new Effect(
                "grants", "The grant of user %s moves to %s.".formatted(user.getName(), newName)));
      }
    }
    return effects;
  }
}

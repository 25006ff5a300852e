package io.capstan.client.shell.admin;

import io.capstan.client.Admin;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Bytes;
import io.capstan.client.shell.output.Durations;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.SettingComparison;
import io.capstan.util.JsonWriter;
import io.capstan.util.SettingText;
import io.capstan.util.Spelling;
import io.capstan.v1.EffectiveSetting;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.OverrideSettingRequest;
import io.capstan.v1.OverrideSettingResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv admin setting} command, which compares and overrides the nodes' settings. */
@Command(
    name = "setting",
    description = {
      "Compares the nodes' settings, or overrides one for a while without a restart.",
      "",
      "Without a name, lists the settings that are set, overridden or different between nodes.",
      "You can override log-level, log-slow-requests, storage-background-rate and",
      "eventual-repair-rate. An override ends after --for, or when its node restarts."
    },
    footer = {
      "%nExamples:",
      "  kv admin setting",
      "  kv admin setting log-level",
      "  kv admin setting log-slow-requests=5ms --for 10m",
      "  kv admin setting log-level=debug --node n2,n3",
      "  kv admin setting --reset log-level",
      "%nThe command goes to all nodes, or only to those that --node lists. If one does not answer",
      "or runs an earlier release, the others still act, and the command exits with 5."
    })
public final class SettingCommand implements Callable<Integer> {
  /** The failures that concern the request or the user, rather than one node. */
  private static final Set<Failure> REFUSALS =
      Set.of(Failure.INVALID_ARGUMENT, Failure.PERMISSION_DENIED, Failure.UNAUTHENTICATED);

  @Mixin private AdminFlags flags = new AdminFlags();

  @Parameters(
      arity = "0..1",
      paramLabel = "NAME[=VALUE]",
      description = "The setting to show or, with a value, to override.")
  private @Nullable String argument;

  @Option(
      names = "--for",
      paramLabel = "TIME",
      converter = Durations.class,
      description = "How long the override lasts, at most 24h; default: 15m.")
  private @Nullable Duration duration;

  @Option(names = "--reset", paramLabel = "NAME", description = "Ends the setting's override.")
  private @Nullable String reset;

  @Option(names = "--all", description = "Lists every setting, with each node's full value.")
  private boolean all;

  private final Terminal terminal;

  public SettingCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() {
    int equals = argument == null ? -1 : argument.indexOf('=');
    checkOptions(equals >= 0);
    var request = OverrideSettingRequest.newBuilder();
    if (reset != null) {
      override(request.setName(reset).build());
    } else if (argument != null && equals >= 0) {
      request.setName(argument.substring(0, equals)).setValue(argument.substring(equals + 1));
      override(
          request
              .setDurationMillis(duration == null ? 0 : Math.max(1, duration.toMillis()))
              .build());
    } else {
      list();
    }
    return Exit.OK.code();
  }

  private void checkOptions(boolean hasValue) {
    if ((argument != null ? 1 : 0) + (reset != null ? 1 : 0) + (all ? 1 : 0) > 1) {
      throw CommandFailed.usage(
          "NAME, --reset and --all are mutually exclusive", "leave all but one out");
    }
    if (duration != null && !hasValue) {
      throw CommandFailed.usage(
          "--for applies only to a new value",
          "write for example: kv admin setting log-level=debug --for 10m");
    }
    if (reset != null && reset.contains("=")) {
      throw CommandFailed.usage(
          "--reset takes a name without a value",
          "write for example: kv admin setting --reset log-level");
    }
  }

  private void list() {
    NodeAnswers<List<EffectiveSetting>> answers = ask(SettingCommand::settings);
    if (!answers.responses().isEmpty()) {
      List<SettingComparison> shown = select(SettingComparison.of(answers.responses()));
      if (flags.json()) {
        shown.forEach(setting -> SettingTable.printJson(terminal.out(), setting));
      } else {
        SettingTable.print(terminal.out(), shown, /* brief= */ argument == null && !all);
      }
    }
    requireAllNodes(answers, "the list lacks the settings of");
  }

  private static CompletionStage<List<EffectiveSetting>> settings(Admin admin, String node) {
    return admin
        .nodeStatus(node, GetNodeStatusRequest.newBuilder().setSettings(true).build())
        .thenApply(status -> {
          if (status.getSettingsCount() == 0) {
            throw CapstanException.of(Failure.VERSION_UNSUPPORTED, "no settings are reported");
          }
          return status.getSettingsList();
        });
  }

  private List<SettingComparison> select(List<SettingComparison> settings) {
    if (argument == null) {
      return settings.stream().filter(setting -> all || setting.isNotable()).toList();
    }
    String name = SettingText.canonicalKey(argument);
    List<String> names = settings.stream().map(SettingComparison::name).toList();
    if (!names.contains(name)) {
      throw CommandFailed.usage(
          "there is no setting " + Bytes.visible(name),
          Spelling.nearest(name, names)
              .map(near -> "did you mean " + near + "?")
              .orElse("kv admin setting --all lists the settings"));
    }
    return List.of(settings.get(names.indexOf(name)));
  }

  private void override(OverrideSettingRequest request) {
    NodeAnswers<OverrideSettingResponse> answers =
        ask((admin, node) -> admin.overrideSetting(node, request));
    if (flags.json()) {
      answers.responses().forEach(this::printJson);
    } else {
      Map<String, List<String>> byOutcome = new LinkedHashMap<>();
      answers
          .responses()
          .forEach((node, change) ->
              byOutcome.computeIfAbsent(outcome(change), key -> new ArrayList<>()).add(node));
      byOutcome.forEach((outcome, nodes) ->
          terminal.out().println(String.join(", ", nodes) + ": " + Bytes.visible(outcome)));
    }
    requireAllNodes(
        answers,
        "the %s was not confirmed by".formatted(request.hasValue() ? "override" : "reset"));
  }

  private static String outcome(OverrideSettingResponse change) {
    EffectiveSetting now = change.getCurrent();
    String state = now.getName() + " is " + now.getValue();
    if (SettingComparison.isOverride(now)) {
      return "%s for %s, and then %s again"
          .formatted(state, SettingTable.time(now.getMillisLeft()), now.getConfiguredValue());
    }
    return state
        + (SettingComparison.isOverride(change.getPrevious()) ? " again" : ", and had no override");
  }

  private void printJson(String node, OverrideSettingResponse change) {
    JsonWriter.print(
        terminal.out(),
        json ->
            SettingTable.write(json, node, change.getCurrent())
                .field("previous_value", change.getPrevious().getValue())
                .field("previous_source", change.getPrevious().getSource()));
  }

  /** Sends a request to the selected nodes, and throws a refusal unless some node has accepted. */
  private <T> NodeAnswers<T> ask(BiFunction<Admin, String, CompletionStage<T>> request) {
    List<String> nodes = flags.takeNodes();
    NodeAnswers<T> answers =
        flags.ask(
            terminal,
            client -> NodeAnswers.ask(client, nodes, node -> request.apply(client.admin(), node)));
    for (Throwable failure : answers.unresponsive().values()) {
      CapstanException cause = CapstanException.from(failure);
      if (answers.responses().isEmpty() && REFUSALS.contains(cause.failure())) {
        throw cause;
      }
    }
    return answers;
  }

  /** Fails if a node did not answer. The consequence is followed by those nodes. */
  private void requireAllNodes(NodeAnswers<?> answers, String consequence) {
    Map<String, Throwable> missing = answers.unresponsive();
    missing.forEach((node, why) -> terminal.warn(node + ": " + Bytes.visible(reason(why))));
    if (!missing.isEmpty()) {
      throw CommandFailed.unavailable(
          consequence + " " + String.join(", ", missing.keySet()),
          "run the command again once they can answer, or select the other nodes with --node");
    }
  }

  private static String reason(Throwable thrown) {
    CapstanException failure = CapstanException.from(thrown);
    return failure.failure() == Failure.VERSION_UNSUPPORTED
        ? "the node runs an earlier release, which cannot list or override settings; upgrade it"
        : failure.error().getMessage();
  }
}

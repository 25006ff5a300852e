package io.capstan.client.shell.interactive;

import io.capstan.client.CapstanClient;
import io.capstan.client.Session;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.admin.NodeAnswers;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.session.SessionToken;
import io.capstan.v1.Mode;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParseResult;

/** The shell's {@code explain} command, which describes a request without sending it. */
@Command(
    name = "explain",
    description = "Shows which nodes a command would contact, and how many must answer.",
    footer = {
      "%nExamples:",
      "  explain get greeting --level strong",
      "  explain put greeting hello -k eventual",
      "%nDoes not send the command. Marks the nodes that do not respond within 2 s."
    })
final class ExplainCommand implements Callable<Integer> {
  private static final Set<Failure> NO_RESPONSE =
      Set.of(Failure.UNAVAILABLE, Failure.DEADLINE_EXCEEDED);

  @Parameters(
      arity = "1..*",
      paramLabel = "COMMAND",
      description = "A command that reads or writes rows.")
  private List<String> words = List.of();

  private final Terminal terminal;
  private final ShellConnection connection;
  private final ShellCommands commands;

  ExplainCommand(Terminal terminal, ShellConnection connection, ShellCommands commands) {
    this.terminal = terminal;
    this.connection = connection;
    this.commands = commands;
  }

  @Override
  public Integer call() {
    ParseResult parsed =
        commands.line(terminal, words).parseArgs(words.toArray(String[]::new)).subcommand();
    if (parsed.isUsageHelpRequested()) {
      parsed.commandSpec().commandLine().usage(terminal.out());
      return Exit.OK.code();
    }
    RequestDescription request =
        RequestDescription.of(
            parsed, connection.connection().node(), connection.connection().region(terminal));
    Session seen = connection.use(CapstanClient::session);
    ClusterView view = connection.now();
    SessionToken session = floors(request, view, seen);
    Explanation.of(request, view, session, unresponsive()).forEach(terminal.out()::println);
    return Exit.OK.code();
  }

  /** Returns the nodes that do not answer a status request. A refusal counts as an answer. */
  private Set<String> unresponsive() {
    return connection
        .use(client -> NodeAnswers.statuses(client).toCompletableFuture().join())
        .unresponsive()
        .entrySet()
        .stream()
        .filter(node -> NO_RESPONSE.contains(CapstanException.from(node.getValue()).failure()))
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  /** Returns the session token that the request would be sent with. */
  private static SessionToken floors(
      RequestDescription request, ClusterView view, Session session) {
    return view.keyspace(request.keyspace())
        .filter(keyspace -> keyspace.getMode() == Mode.MODE_EVENTUAL)
        .flatMap(keyspace ->
            request.bytes().map(key -> session.tokenOfKey(keyspace.getIncarnation(), key)))
        .orElseGet(session::token);
  }
}

package io.capstan.client.shell.interactive;

import io.capstan.client.CapstanClient;
import io.capstan.client.Session;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.session.SessionToken;
import io.capstan.v1.Mode;
import java.util.List;
import java.util.concurrent.Callable;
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
      "%nFetches the cluster view from one node; nothing is sent to a replica."
    })
final class ExplainCommand implements Callable<Integer> {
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
    Explanation.of(request, view, session).forEach(terminal.out()::println);
    return Exit.OK.code();
  }

  /** Returns the session token that the request would be sent with. */
  private static SessionToken floors(
      RequestDescription request, ClusterView view, Session session) {
    return view.keyspace(request.keyspace())
        .filter(keyspace -> keyspace.getMode() == Mode.MODE_EVENTUAL)
        .flatMap(
            keyspace ->
                request.bytes().map(key -> session.tokenOfKey(keyspace.getIncarnation(), key)))
        .orElseGet(session::token);
  }
}

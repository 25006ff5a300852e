package io.capstan.client.shell.security;

import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The {@code kv cert} command group, which creates development certificates. */
@Command(
    name = "cert",
    description = "Makes certificates for development.",
    synopsisSubcommandLabel = "COMMAND",
    footer = {"%nExamples:", "  kv cert dev certs", "  kv cert dev certs --user alice"})
public final class CertCommand implements Callable<Integer> {
  @Spec private CommandSpec spec = CommandSpec.create();

  private CertCommand() {}

  /** Creates the command group with its subcommands. */
  public static CommandLine create(Terminal terminal) {
    return new CommandLine(new CertCommand()).addSubcommand(new Dev(terminal));
  }

  @Override
  public Integer call() {
    spec.commandLine().usage(spec.commandLine().getOut());
    return Exit.USAGE.code();
  }

  @Command(
      name = "dev",
      description = {
        "Makes an authority, a certificate for nodes, and one for the administrator.",
        "A second run keeps the authority, and makes new certificates with it."
      },
      footer = {
        "%nExamples:",
        "  kv cert dev certs --host db1.example,db2.example   for nodes on other machines",
        "  kv cert dev certs --user alice                     one more user",
        "%nWhoever can read DIR/ca.p12 can make certificates: keep it where no node is."
      })
  private static final class Dev implements Callable<Integer> {
    @Parameters(arity = "0..1", paramLabel = "DIR", description = "Where they go: certs.")
    private Path directory = Path.of("certs");

    @Option(
        names = "--host",
        split = ",",
        paramLabel = "HOST",
        description = "Names and addresses of nodes, besides those of this machine itself.")
    private List<String> hosts = new ArrayList<>();

    @Option(
        names = "--user",
        split = ",",
        paramLabel = "NAME",
        description = "Makes certificates for these users alone, once the authority is there.")
    private List<String> users = new ArrayList<>();

    private final Terminal terminal;

    Dev(Terminal terminal) {
      this.terminal = terminal;
    }

    @Override
    public Integer call() {
      DevCertificates certificates = new DevCertificates(directory);
      List<String> made = new ArrayList<>();
      if (certificates.makeAuthority() || users.isEmpty()) {
        certificates.makeNode(hosts);
        certificates.makeUser(DevCertificates.ADMIN);
        made.addAll(List.of("node", DevCertificates.ADMIN));
      }
      for (String user : users) {
        certificates.makeUser(user);
        made.add(user);
      }
      terminal.out().println("Authority:     " + directory.resolve("ca.crt"));
      for (String name : made) {
        terminal.out().println("Certificate:   " + directory.resolve(name + ".crt") + ", .key");
      }
      return Exit.OK.code();
    }
  }
}

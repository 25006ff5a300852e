package io.capstan.client.shell.security;

import io.capstan.client.shell.CommandGroup;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv cert} command group, which creates development certificates. */
@Command(
    name = "cert",
    description = "Creates certificates for development.",
    synopsisSubcommandLabel = "COMMAND",
    footer = {"%nExamples:", "  kv cert dev certs", "  kv cert dev certs --user alice"})
public final class CertCommand extends CommandGroup {
  private CertCommand() {}

  public static CommandLine create(Terminal terminal) {
    return new CommandLine(new CertCommand()).addSubcommand(new Dev(terminal));
  }

  @Command(
      name = "dev",
      description = {
        "Creates a certificate authority (CA), a node certificate and an administrator"
            + " certificate.",
        "Later runs reuse the CA and issue new certificates."
      },
      footer = {
        "%nExamples:",
        "  kv cert dev certs --host db1.example,db2.example   for nodes on other machines",
        "  kv cert dev certs --user alice                     one more user",
        "%nAnyone who can read DIR/ca.p12 can issue certificates: do not store it on a node."
      })
  private static final class Dev implements Callable<Integer> {
    @Parameters(
        arity = "0..1",
        paramLabel = "DIR",
        description = "Output directory; default: certs.")
    private Path directory = Path.of("certs");

    @Option(
        names = "--host",
        split = ",",
        paramLabel = "HOST",
        description = "Host names and addresses of nodes, in addition to localhost.")
    private List<String> hosts = new ArrayList<>();

    @Option(
        names = "--user",
        split = ",",
        paramLabel = "NAME",
        description = "Issues certificates for these users, and for no others if the CA exists.")
    private List<String> users = new ArrayList<>();

    private final Terminal terminal;

    Dev(Terminal terminal) {
      this.terminal = terminal;
    }

    @Override
    public Integer call() {
      DevCertificates certificates = new DevCertificates(directory);
      List<String> issued = new ArrayList<>();
      if (certificates.makeAuthority() || users.isEmpty()) {
        certificates.makeNode(hosts);
        certificates.makeUser(DevCertificates.ADMIN);
        issued.addAll(List.of("node", DevCertificates.ADMIN));
      }
      for (String user : users) {
        certificates.makeUser(user);
        issued.add(user);
      }
      terminal.out().println("CA:            " + directory.resolve("ca.crt"));
      for (String name : issued) {
        terminal.out().println("Certificate:   " + directory.resolve(name + ".crt") + ", .key");
      }
      return Exit.OK.code();
    }
  }
}

package io.capstan.client.shell.admin;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.CommandGroup;
import io.capstan.client.shell.Exit;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.data.TtlFlag;
import io.capstan.client.shell.output.Table;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Grant;
import io.capstan.v1.Role;
import io.capstan.v1.SetUserRequest;
import io.capstan.v1.SetUserResponse;
import io.capstan.v1.User;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code kv user} command group, which manages users, grants and tokens. */
@Command(
    name = "user",
    description = "Lists, creates, changes and removes users of a secured cluster.",
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "%nExamples:",
      "  kv user set shop --write orders,carts --read prices",
      "  kv user token shop --expires 90d",
      "  kv user remove shop"
    })
public final class UserCommand extends CommandGroup {
  private static final String ALL = "*";

  private UserCommand() {}

  public static CommandLine create(Terminal terminal) {
    return new CommandLine(new UserCommand())
        .addSubcommand(new ListAll(terminal))
        .addSubcommand(new Set(terminal))
        .addSubcommand(new Token(terminal))
        .addSubcommand(new Remove(terminal));
  }

  private abstract static class Subcommand implements Callable<Integer> {
    @Mixin AdminFlags flags = new AdminFlags();
    final Terminal terminal;

    Subcommand(Terminal terminal) {
      this.terminal = terminal;
    }
  }

  @Command(
      name = "list",
      description = "Lists the users.",
      footer = {"%nExamples:", "  kv user list"})
  private static final class ListAll extends Subcommand {
    ListAll(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() {
      print(terminal, flags.json(), flags.ask(terminal, client -> client.admin().users()));
      return Exit.OK.code();
    }
  }

  @Command(
      name = "set",
      description = {
        "Creates a user, or replaces the grants of an existing user.",
        "The user authenticates with a token, or a certificate with this common name."
      },
      footer = {
        "%nExamples:",
        "  kv user set shop --write orders,carts --read prices",
        "  kv user set operator --admin '*'",
        "  kv user set nightly --backup"
      })
  private static final class Set extends Subcommand {
    @Parameters(paramLabel = "NAME", description = "The user.")
    private String name = "";

    @Option(
        names = "--read",
        paramLabel = "KEYSPACE[,KEYSPACE...]",
        description = "May read these keyspaces; '*': all.")
    private List<String> read = new ArrayList<>();

    @Option(
        names = "--write",
        paramLabel = "KEYSPACE[,KEYSPACE...]",
        description = "May read and write these keyspaces.")
    private List<String> write = new ArrayList<>();

    @Option(
        names = "--admin",
        paramLabel = "KEYSPACE[,KEYSPACE...]",
        description = "May also alter and drop these; with '*' everything.")
    private List<String> admin = new ArrayList<>();

    @Option(names = "--backup", description = "May back up the cluster. Grants no other access.")
    private boolean backup;

    Set(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() {
      SetUserRequest.Grants.Builder grants = SetUserRequest.Grants.newBuilder();
      add(grants, Role.ROLE_READ, read);
      add(grants, Role.ROLE_WRITE, write);
      add(grants, Role.ROLE_ADMIN, admin);
      if (backup) {
        grants.addGrantsBuilder().setRole(Role.ROLE_BACKUP);
      }
      if (grants.getGrantsCount() == 0) {
        throw CommandFailed.usage(
            "user '" + name + "' would have no permissions",
            "give --read, --write or --admin KEYSPACE, or --backup");
      }
      SetUserRequest request = SetUserRequest.newBuilder().setName(name).setGrants(grants).build();
      SetUserResponse response = flags.ask(terminal, client -> client.admin().setUser(request));
      print(terminal, flags.json(), List.of(response.getUser()));
      return Exit.OK.code();
    }

    private static void add(SetUserRequest.Grants.Builder grants, Role role, List<String> lists) {
      for (String keyspace :
          lists.isEmpty() ? new String[0] : String.join(",", lists).split(",", -1)) {
        if (keyspace.isEmpty()) { // on the wire, an empty name means all keyspaces
          throw CommandFailed.usage(
              "--%s has an empty keyspace name".formatted(name(role)),
              "check for an unset variable or a stray comma; for all keyspaces give '*'");
        }
        grants.addGrants(
            Grant.newBuilder().setRole(role).setKeyspace(keyspace.equals(ALL) ? "" : keyspace));
      }
    }
  }

  @Command(
      name = "token",
      description = {
        "Creates and prints a new token for a user. It cannot be shown again.",
        "Earlier tokens are revoked immediately, unless you give --overlap."
      },
      footer = {
        "%nExamples:",
        "  kv user token shop --expires 90d > shop.token",
        "  kv user token shop --overlap 1h > new.token"
      })
  private static final class Token extends Subcommand {
    @Parameters(paramLabel = "NAME", description = "The user.")
    private String name = "";

    @Option(
        names = "--expires",
        paramLabel = "TIME",
        converter = TtlFlag.Ttl.class,
        description = "How long the token is valid; default: forever.")
    private Duration expires = Duration.ZERO;

    @Option(
        names = "--overlap",
        paramLabel = "TIME",
        converter = TtlFlag.Ttl.class,
        description = "How long earlier tokens remain valid, such as 10m or 7d.")
    private Duration overlap = Duration.ZERO;

    Token(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() {
      List<User> users = flags.ask(terminal, client -> client.admin().users());
      if (users.stream().noneMatch(user -> user.getName().equals(name))) {
        throw CommandFailed.usage(
            "there is no user '" + name + "'",
            "create it first: kv user set " + name + " --read …");
      }
      SetUserResponse response =
          flags.ask(terminal, client -> client.admin().rotateToken(name, expires, overlap));
      if (flags.json()) {
        JsonWriter.print(
            terminal.out(),
            json -> {
              json.field("user", name).field("token", response.getToken());
              writeOverlap(json, response.getUser());
            });
      } else {
        terminal.out().println(response.getToken());
      }
      return Exit.OK.code();
    }
  }

  @Command(
      name = "remove",
      description = "Removes a user. Further requests from the user are rejected.",
      footer = {"%nExamples:", "  kv user remove shop"})
  private static final class Remove extends Subcommand {
    @Parameters(paramLabel = "NAME", description = "The user.")
    private String name = "";

    Remove(Terminal terminal) {
      super(terminal);
    }

    @Override
    public Integer call() {
      flags.ask(terminal, client -> client.admin().removeUser(name));
      if (flags.json()) {
        JsonWriter.print(terminal.out(), json -> json.field("removed", name));
      } else {
        terminal.out().println("removed " + name);
      }
      return Exit.OK.code();
    }
  }

  private static void print(Terminal terminal, boolean inJson, List<User> users) {
    if (inJson) {
      users.forEach(user -> printJson(terminal, user));
      return;
    }
    var table = new Table("USER", "READ", "WRITE", "ADMIN", "TOKEN", "BACKUP");
    for (User user : users) {
      table.row(
          user.getName(),
          keyspaces(user, Role.ROLE_READ),
          keyspaces(user, Role.ROLE_WRITE),
          keyspaces(user, Role.ROLE_ADMIN),
          token(user),
          keyspaces(user, Role.ROLE_BACKUP));
    }
    table.print(terminal.out());
  }

  private static String keyspaces(User user, Role role) {
    String names =
        user.getGrantsList().stream()
            .filter(grant -> grant.getRole() == role)
            .map(grant -> grant.getKeyspace().isEmpty() ? ALL : grant.getKeyspace())
            .collect(Collectors.joining(","));
    return names.isEmpty() ? "-" : names;
  }

  private static String name(Role role) {
    return role.name().replace("ROLE_", "").toLowerCase(Locale.ROOT);
  }

  private static String token(User user) {
    if (!user.getHasToken()) {
      return "none";
    }
    long expires = user.getTokenExpiresMillis();
    long previous = user.getPreviousTokenExpiresMillis();
    return (expires == 0 ? "for ever" : "until " + Instant.ofEpochMilli(expires))
        + (previous == 0 ? "" : ", previous until " + Instant.ofEpochMilli(previous));
  }

  private static void writeOverlap(JsonWriter json, User user) {
    if (user.getPreviousTokenExpiresMillis() != 0) {
      json.field("previous_token_expires_millis", user.getPreviousTokenExpiresMillis());
    }
  }

  private static void printJson(Terminal terminal, User user) {
    JsonWriter.print(
        terminal.out(),
        json -> {
          json.field("user", user.getName())
              .objects(
                  "grants",
                  user.getGrantsList(),
                  (item, grant) ->
                      item.field("role", name(grant.getRole()))
                          .field(
                              "keyspace",
                              grant.getKeyspace().isEmpty() ? ALL : grant.getKeyspace()))
              .field("has_token", user.getHasToken())
              .field("token_expires_millis", user.getTokenExpiresMillis());
          writeOverlap(json, user);
        });
  }
}

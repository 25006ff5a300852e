package io.capstan.client.shell.admin.keyspace;

import io.capstan.client.Level;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.data.LevelConverter;
import io.capstan.client.shell.data.LevelNames;
import io.capstan.client.shell.data.QuorumName;
import io.capstan.client.shell.output.Amounts;
import io.capstan.client.shell.output.Durations;
import io.capstan.protocol.KeyspaceDefinition;
import io.capstan.protocol.KeyspaceOption;
import io.capstan.protocol.OptionValues;
import io.capstan.util.Quantities;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Mode;
import io.capstan.v1.Retention;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.TypeConversionException;

/** The flags of {@code create} or {@code alter}: one for each {@link KeyspaceOption}. */
final class KeyspaceFlags {
  private final Map<KeyspaceOption, OptionSpec> flags = new EnumMap<>(KeyspaceOption.class);

  /** Replication modes, spelled as on the command line. */
  private enum Replication {
    strong(Mode.MODE_STRONG),
    eventual(Mode.MODE_EVENTUAL);

    private final Mode proto;

    Replication(Mode proto) {
      this.proto = proto;
    }
  }

  KeyspaceFlags(List<KeyspaceOption> options) {
    options.forEach(option -> flags.put(option, flag(option).build()));
  }

  /** Returns the parser of an annotated command, with these flags added. */
  CommandLine addedTo(Object command) {
    var parser = new CommandLine(command);
    flags.values().forEach(parser.getCommandSpec()::addOption);
    return parser;
  }

  private static OptionSpec.Builder flag(KeyspaceOption option) {
    OptionSpec.Builder flag =
        OptionSpec.builder("--" + option.flag()).description(option.help()).paramLabel("N");
    return switch (option.type()) {
      case SWITCH -> flag.type(Boolean.class).negatable(!option.isPermanent());
      case MODE -> flag.type(Replication.class).paramLabel("MODE").defaultValue("strong");
      case LEVEL ->
          flag.type(Level.class)
              .paramLabel("LEVEL")
              .converters(new LevelConverter())
              .completionCandidates(new LevelNames());
      case QUORUM -> flag.type(QuorumName.class).paramLabel("QUORUM");
      case COUNT -> flag.type(Integer.class);
      case BYTES -> flag.type(Integer.class).converters(new Amounts.InBytes());
      case MILLIS ->
          flag.type(Integer.class).paramLabel("MILLIS").converters(new Amounts.InMillis());
      case SIZE -> flag.type(Long.class).converters(KeyspaceFlags::size);
      case PERIOD ->
          flag.type(Long.class).paramLabel("TIME|off").converters(text -> period(option, text));
      case RETENTION ->
          flag.type(Retention.class).paramLabel("TIME|N|all").converters(new RetentionText());
    };
  }

  private static long size(String text) {
    try {
      return text.matches("[0-9]{1,18}") ? Long.parseLong(text) : Quantities.bytes(text);
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException(
          "'%s' is not a number of bytes: %s".formatted(text, e.getMessage()));
    }
  }

  private static long period(KeyspaceOption option, String text) {
    return text.equals("off")
        ? 0
        : Durations.parse(text, Duration.ofMillis(option.max())).toMillis();
  }

  /** Returns the keyspace that the parsed flags describe. It sets only the given options. */
  KeyspaceDefinition definition(String name) {
    var permanent = CreateKeyspaceRequest.newBuilder().setName(name);
    var options = AlterKeyspaceRequest.newBuilder();
    flags.forEach((option, flag) -> {
      Object given = flag.getValue();
      if (given instanceof Retention history) {
        permanent.setHistory(history);
      } else if (given != null) {
        OptionValues.set(option, option.isPermanent() ? permanent : options, value(option, given));
      }
    });
    return new KeyspaceDefinition(permanent.build(), options.build());
  }

  private static long value(KeyspaceOption option, Object given) {
    return switch (option.type()) {
      case SWITCH, RETENTION -> given.equals(false) ? 0 : 1;
      case MODE -> ((Replication) given).proto.getNumber();
      case LEVEL -> unbounded((Level) given).kind().proto().getNumber();
      case QUORUM -> ((QuorumName) given).toQuorum().proto().getNumber();
      case COUNT, BYTES, MILLIS, SIZE, PERIOD -> notNegative(option, ((Number) given).longValue());
    };
  }

  private static Level unbounded(Level level) {
    if (level.kind() == Level.Kind.BOUNDED) {
      throw CommandFailed.usage(
          "a keyspace's default level cannot be bounded",
          "give the bound with each read: kv get --level bounded:500ms");
    }
    return level;
  }

  private static long notNegative(KeyspaceOption option, long value) {
    if (value < 0) {
      throw CommandFailed.usage(
          "--" + option.flag() + " " + value + " is negative",
          option == KeyspaceOption.MAX_VALUE_BYTES ? "0 is the cluster's limit" : "give 0 or more");
    }
    return value;
  }
}

package io.capstan.client.shell.data;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Terminal;
import io.capstan.limits.Limits;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The source of a value to write: an argument, a file, or standard input. Standard input is used if
 * the argument is {@code -}, or if it is omitted and standard input is not a terminal.
 */
public final class ValueInput {
  private static final String STANDARD_INPUT = "-";
  private static final String VALUE_REQUIRED = "KV_VALUE_REQUIRED";

  @Option(
      names = "--file",
      paramLabel = "PATH",
      description = "Takes the value from a file; - is standard input.")
  private @Nullable Path file;

  @Option(
      names = "--value-required",
      description =
          "Fails if the value is omitted instead of reading standard input; same as"
              + " KV_VALUE_REQUIRED=1.")
  private boolean valueRequired;

  @Spec(Spec.Target.MIXEE)
  private @Nullable CommandSpec command;

  /**
   * Reads the value. Reads at most one byte more than the size limit from a file or standard input,
   * so that an oversized value is rejected rather than truncated.
   *
   * @param argument the command-line argument, or null if it was omitted
   */
  byte[] read(@Nullable String argument, Terminal terminal) {
    if (argument != null && file != null) {
      throw CommandFailed.usage(
          "the value is given twice, as an argument and with --file", "leave one of them out");
    }
    if (file != null && !file.toString().equals(STANDARD_INPUT)) {
      return read(file);
    }
    if (argument != null && !argument.equals(STANDARD_INPUT)) {
      return argument.getBytes(StandardCharsets.UTF_8);
    }
    try {
      return readStandardInput(argument != null || file != null, terminal);
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  /** Reads a file, up to one byte more than the value size limit. */
  static byte[] read(Path file) {
    try (InputStream input = Files.newInputStream(file)) {
      return input.readNBytes(Limits.VALUE_BYTES_MAX + 1);
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  private static CommandFailed unreadable(IOException e) {
    return CommandFailed.usage("cannot read the value: " + e, "check the path and its owner");
  }

  /**
   * Rejects an empty value if standard input is absent and the last argument looks like an option,
   * because that argument may be the intended value.
   */
  private void rejectAccidentalEmptyValue(byte[] value) {
    if (value.length > 0 || command == null || !isInputNull()) {
      return;
    }
    List<String> words = command.commandLine().getParseResult().originalArgs();
    String last = words.get(words.size() - 1);
    if (last.length() > 1 && last.startsWith(STANDARD_INPUT)) {
      throw CommandFailed.usage(
          "the value is missing: " + last + " is an option, and standard input is empty",
          "to store it, write -- in front of it; to store nothing, give '' as the value");
    }
  }

  /**
   * Returns true if standard input is closed or is {@code /dev/null}. An empty pipe, in contrast,
   * is a valid empty value.
   */
  private static boolean isInputNull() {
    try {
      return Files.isSameFile(Path.of("/dev/stdin"), Path.of("/dev/null"));
    } catch (IOException closed) {
      return true;
    }
  }

  boolean hasFile() {
    return file != null;
  }

  private byte[] readStandardInput(boolean explicit, Terminal terminal) throws IOException {
    String setting = terminal.environment().getOrDefault(VALUE_REQUIRED, "");
    boolean required = valueRequired || !setting.matches("(?i)|0|false");
    if (!explicit && (required || terminal.interactive().in())) {
      throw CommandFailed.usage(
          "the value is missing", "give it as an argument, with --file PATH, or through a pipe");
    }
    byte[] value = terminal.in().readNBytes(Limits.VALUE_BYTES_MAX + 1);
    if (!explicit) {
      rejectAccidentalEmptyValue(value);
      terminal.say(
          "the value is "
              + value.length
              + " bytes from standard input, because none was given (a value that begins with -"
              + " goes after --)");
    }
    return value;
  }
}

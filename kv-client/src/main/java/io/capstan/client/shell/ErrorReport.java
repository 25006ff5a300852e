package io.capstan.client.shell;

import io.capstan.client.retry.UnknownWrite;
import io.capstan.client.shell.output.Bytes;
import io.capstan.client.shell.output.FileErrors;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Futures;
import io.capstan.transport.CertificateFileException;
import io.capstan.util.JsonWriter;
import io.capstan.util.Spelling;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.InvalidPathException;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * The error handler for all commands. Prints {@code kv:} and the message followed by a one-line
 * hint, or a JSON object if {@code --json} is given.
 */
final class ErrorReport implements IExecutionExceptionHandler, IParameterExceptionHandler {
  private static final String JSON = "--json";
  private static final Pattern LAYOUT_OPTION =
      Pattern.compile(
          "--(no-)?(mode|hash-tags|linearizable-register|tag-parts|any-keys)(=.*)?|--no-pin");

  private final Terminal terminal;

  ErrorReport(Terminal terminal) {
    this.terminal = terminal;
  }

  /** A failure to print. The request ID identifies a write whose outcome can be looked up. */
  private record Report(
      int exitCode, Failure failure, String message, String hint, Optional<String> requestId) {
    Report(int exitCode, Failure failure, String message, String hint) {
      this(exitCode, failure, message, hint, Optional.empty());
    }
  }

  @Override
  public int handleParseException(ParameterException e, String[] args) {
    CommandLine command = e.getCommandLine();
    Optional<String> unknownCommand = unknownCommand(e);
    String message =
        unknownCommand.map(word -> "unknown command '" + word + "'").orElse(message(e));
    String hint = unknownCommand.map(word -> didYouMean(word, command)).orElse(optionHint(e));
    boolean json = Arrays.asList(args).contains(JSON);
    print(json, new Report(Exit.USAGE.code(), Failure.INVALID_ARGUMENT, message, hint));
    if (!json && e.getCommandLine().getCommand() instanceof WritingCommand) {
      terminal.say("    a key or value that begins with - goes after --");
    }
    if (!json && unknownCommand.isEmpty()) {
      UnmatchedArgumentException.printSuggestions(e, command.getErr());
    }
    return Exit.USAGE.code();
  }

  /** Returns the unmatched argument found where a subcommand was expected, if any. */
  private static Optional<String> unknownCommand(ParameterException e) {
    if (e instanceof UnmatchedArgumentException unmatched
        && !e.getCommandLine().getSubcommands().isEmpty()) {
      return unmatched.getUnmatched().stream().findFirst().filter(word -> !word.startsWith("-"));
    }
    return Optional.empty();
  }

  private static String didYouMean(String word, CommandLine command) {
    Optional<String> similar =
        Spelling.nearest(word.toLowerCase(Locale.ROOT), command.getSubcommands().keySet())
            .map(near -> "did you mean '" + near + "'? ");
    // In "set KEY VALUE", the unknown word is the key.
    boolean topLevel = command.getParent() == null;
    Optional<String> equivalent =
        Equivalents.of(topLevel ? word : command.getCommandName()).map(text -> text + "; ");
    String advice =
        topLevel
            ? equivalent.or(() -> similar).orElse("")
            : similar.orElse("") + equivalent.orElse("");
    return advice + helpOf(command);
  }

  private static String optionHint(ParameterException e) {
    if (e instanceof UnmatchedArgumentException unmatched
        && e.getCommandLine().getParent() == null
        && unmatched.getUnmatched().contains("--version")) {
      return "use: kv version";
    }
    boolean needsConversion =
        e instanceof UnmatchedArgumentException unmatched
            && e.getCommandLine().getCommandSpec().qualifiedName().endsWith("keyspace alter")
            && unmatched.getUnmatched().stream().anyMatch(LAYOUT_OPTION.asMatchPredicate());
    return needsConversion
        ? "that change copies the rows; see: kv keyspace convert --help"
        : helpOf(e.getCommandLine());
  }

  private static String helpOf(CommandLine command) {
    return "see: " + command.getCommandSpec().qualifiedName() + " --help";
  }

  @Override
  public int handleExecutionException(Exception e, CommandLine command, ParseResult parsed) {
    Report report = report(e);
    print(asksForJson(parsed), report);
    if (report.failure() == Failure.INTERNAL) {
      e.printStackTrace(terminal.err());
    }
    return report.exitCode();
  }

  /** Reports a failure raised outside picocli's exception handling and returns the exit code. */
  int refused(CommandFailed failed, String... args) {
    Report report = report(failed);
    print(Arrays.asList(args).contains(JSON), report);
    return report.exitCode();
  }

  private static Report report(Throwable wrapped) {
    Throwable thrown = Futures.unwrap(wrapped);
    if (thrown instanceof CommandFailed failed) {
      return new Report(failed.exit().code(), failed.failure(), message(failed), failed.hint());
    }
    if (thrown instanceof CapstanException refused) {
      Failure failure = refused.failure();
      Optional<String> requestId = UnknownWrite.of(refused).map(UnknownWrite::requestId);
      String hint = requestId.isPresent() ? Hints.ASK_FOR_THE_OUTCOME : Hints.of(refused);
      return new Report(failure.exitCode(), failure, message(refused), hint, requestId);
    }
    return fileFailure(thrown).map(ErrorReport::report).orElseGet(() -> bug(thrown));
  }

  /** Recognizes failures of the user's files or machine that a command did not report itself. */
  private static Optional<CommandFailed> fileFailure(Throwable thrown) {
    Throwable cause = thrown instanceof UncheckedIOException ? thrown.getCause() : thrown;
    if (cause instanceof CertificateFileException) {
      return Optional.of(
          CommandFailed.usage(message(cause), "see docs/operations/certificates.md"));
    }
    if (cause instanceof FileSystemException
        || cause instanceof FileNotFoundException
        || cause instanceof InvalidPathException) {
      return Optional.of(
          CommandFailed.usage(
              FileErrors.reason((Exception) cause), "check the path and its permissions"));
    }
    if (cause instanceof IOException failed) {
      return Optional.of(
          CommandFailed.unknown(
              "I/O error: " + FileErrors.reason(failed),
              "the command may have run in part; check its files and the free disk space"));
    }
    return Optional.empty();
  }

  private static Report bug(Throwable thrown) {
    return new Report(
        Failure.INTERNAL.exitCode(),
        Failure.INTERNAL,
        "unexpected: " + thrown,
        "this is a bug; please report it with the stack trace below");
  }

  private static String message(Throwable thrown) {
    String message = thrown.getMessage();
    // gRPC appends stack traces after the first line.
    return message == null ? thrown.toString() : Spelling.visible(message.split("\r?\n", 2)[0]);
  }

  private void print(boolean json, Report report) {
    if (!json) {
      terminal.say("kv: " + Bytes.visible(report.message()));
      terminal.say("    " + Bytes.visible(report.hint()));
      return;
    }
    JsonWriter.print(
        terminal.out(), fields -> fields.object("error", error -> write(error, report)));
  }

  private static void write(JsonWriter json, Report report) {
    json.field("code", report.failure().name())
        .field("number", report.failure().number())
        .field("message", report.message())
        .field("definite", report.failure().definite())
        .field("retryable", report.failure().retryable())
        .optional("request_id", report.requestId().orElse(null));
  }

  private static boolean asksForJson(ParseResult parsed) {
    ParseResult innermost = parsed;
    while (innermost.hasSubcommand()) {
      innermost = innermost.subcommand();
    }
    return innermost.matchedOptionValue(JSON, false);
  }
}

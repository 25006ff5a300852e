package io.capstan.client.shell.bulk.input;

import io.capstan.client.shell.CommandFailed;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that select the file format and dialect. */
public final class FormatFlags {
  private static final String NO_QUOTE = "none";

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description =
          "The file format: csv, tsv or jsonl. A load also takes json, and an export"
              + " also takes lines. Default: from the file's extension.")
  private @Nullable Format format;

  @Option(
      names = "--delimiter",
      paramLabel = "C",
      description =
          "The ASCII character between fields, or \\t for a tab; default: a comma for"
              + " csv, a tab for tsv.")
  private @Nullable String delimiter;

  @Option(
      names = "--quote",
      paramLabel = "none|C",
      description =
          "The ASCII quote character, or none to disable quoting; default: a double"
              + " quote for csv, none for tsv.")
  private @Nullable String quote;

  public boolean namesFormat() {
    return format != null;
  }

  public boolean namesDelimiter() {
    return delimiter != null;
  }

  public boolean namesDialect() {
    return delimiter != null || quote != null;
  }

  /** Returns the requested format, or else the format implied by the file name. */
  public Format format(@Nullable Path file) {
    if (format != null) {
      return format;
    }
    String name = file == null ? "standard output" : file.toString();
    return Optional.ofNullable(file)
        .flatMap(Format::of)
        .orElseThrow(() ->
            CommandFailed.usage(
                "the format of " + name + " cannot be inferred from its name",
                "give it, such as --format csv or --format jsonl"));
  }

  /**
   * Returns the format's default dialect, overridden by {@code --delimiter} and {@code --quote}.
   */
  public Dialect dialect(Format of) {
    if (!of.isDelimited() && (delimiter != null || quote != null)) {
      throw CommandFailed.usage(
          "--delimiter and --quote do not apply to --format " + of, "leave them out");
    }
    Dialect defaults = of.dialect();
    int delimiterByte =
        delimiter == null ? defaults.delimiter() : character("--delimiter", delimiter);
    int quoteByte = quote == null ? defaults.quote() : quote(quote);
    try {
      return new Dialect(delimiterByte, quoteByte);
    } catch (IllegalArgumentException e) {
      throw CommandFailed.usage(String.valueOf(e.getMessage()), "change --delimiter or --quote");
    }
  }

  private static int quote(String text) {
    return text.equals(NO_QUOTE) ? Dialect.NONE : character("--quote", text);
  }

  private static int character(String option, String text) {
    if (text.equals("\\t")) {
      return '\t';
    }
    boolean valid =
        text.length() == 1
            && text.charAt(0) < 128
            && text.charAt(0) != '\n'
            && text.charAt(0) != '\r';
    if (!valid) {
      throw CommandFailed.usage(
          option + " '" + text + "' is not one ASCII character", "write for example ';' or '\\t'");
    }
    return text.charAt(0);
  }
}

package io.capstan.client.shell.bulk.load;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.bulk.input.Dialect;
import io.capstan.client.shell.bulk.input.Format;
import io.capstan.client.shell.bulk.input.FormatFlags;
import io.capstan.client.shell.bulk.mapping.Columns;
import io.capstan.client.shell.bulk.mapping.JsonShape;
import io.capstan.client.shell.bulk.mapping.LoadPlan;
import io.capstan.client.shell.bulk.mapping.Origin;
import io.capstan.client.shell.bulk.mapping.RowAssembly;
import io.capstan.client.shell.bulk.mapping.RowAssembly.Component;
import io.capstan.client.shell.bulk.preview.OptionAdvice;
import io.capstan.client.shell.output.ShellWords;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;

/** The options that say where a file has its records, keys and values. */
final class MappingFlags {
  /** The options that {@code --from} replaces. */
  private static final Set<String> REPLACED =
      Set.of(
          "--from",
          "--key",
          "--value",
          "--records",
          "--base64",
          "--columns-by",
          "--header",
          "--format",
          "--delimiter",
          "--quote");

  @Option(
      names = "--from",
      paramLabel = "STORE",
      description = "Reads a JSON export of consul, etcd, dynamodb or mongodb.")
  private @Nullable Origin origin;

  @Option(
      names = "--key",
      paramLabel = "COLUMN",
      description =
          "The key column: an index from 0, a name with --header, or a JSON member such as user.id."
              + " Repeat it for a composite key.")
  private List<String> keys = new ArrayList<>();

  @Option(
      names = "--key-separator",
      paramLabel = "TEXT",
      description = "The text between the parts of a composite key; default: /.")
  private String separator = RowAssembly.PLAIN.separator();

  @Option(
      names = "--value",
      paramLabel = "line|COLUMN",
      description = "The value column, as for --key, or line (default) for the whole record.")
  private @Nullable String value;

  @Option(
      names = "--base64",
      paramLabel = "key|value",
      split = ",",
      description = "Decodes the key, the value or both from base64.")
  private Set<Component> base64 = new HashSet<>();

  @Option(
      names = "--records",
      paramLabel = "MEMBER",
      description = "The member of each JSON document that holds the records, such as data.items.")
  private @Nullable String records;

  @Option(
      names = "--columns-by",
      paramLabel = "auto|name|number",
      description =
          "How to interpret --key and --value if a column is named line or has a number as its name.")
  private Columns.By columnsBy = Columns.By.AUTO;

  @Option(names = "--header", description = "The first line names the columns.")
  private boolean header;

  /**
   * Returns the format, after checking the options as far as possible without reading the input.
   */
  Format format(FormatFlags formats, Path file) {
    boolean json = origin != null || records != null;
    if (json && formats.namesFormat() && formats.format(file).isDelimited()) {
      throw CommandFailed.usage("--from and --records apply only to JSON", "omit --format");
    }
    Format format = json ? Format.JSON : formats.format(file);
    if (format.isDelimited() && keys.isEmpty()) {
      throw CommandFailed.usage("--key is missing", "name the key column, such as --key 0");
    }
    LoadPlan unused =
        new LoadPlan(format, formats.dialect(format), header, columns(), records, origin);
    return format;
  }

  LoadPlan plan(Format format, Dialect dialect, OptionAdvice advice) {
    JsonShape shape = advice.shape();
    if (origin != null
        && records == null
        && (!origin.accepts(shape) || Origin.recognize(shape).orElse(origin) != origin)) {
      throw CommandFailed.usage(
          "the file does not begin like an export of " + origin.title(),
          advice
              .exportCommand()
              .orElse("check whether it is truncated, or replace --from with --key and --value"));
    }
    Columns columns = origin == null ? columns() : origin.columns(columns(), shape);
    if (columns.keys().isEmpty()) {
      throw CommandFailed.usage(
          "--key is missing",
          advice.exportCommand().orElse("name the member that holds the key, such as --key id"));
    }
    String path = records == null && origin != null ? origin.records(shape) : records;
    return new LoadPlan(format, dialect, header, columns, path, origin);
  }

  private Columns columns() {
    return new Columns(List.copyOf(keys), value, columnsBy, new RowAssembly(separator, base64));
  }

  /** Returns the user's command without the options that {@code --from} replaces. */
  static String remainingCommand(Path file, ParseResult parsed) {
    List<String> words = new ArrayList<>(List.of("kv", "load", file.toString()));
    for (OptionSpec option : parsed.matchedOptionsSet()) {
      if (!REPLACED.contains(option.longestName())) {
        words.add(option.shortestName());
        if (!option.typeInfo().isBoolean()) {
          words.add(String.join(",", option.originalStringValues()));
        }
      }
    }
    return words.stream().map(ShellWords::quoted).collect(Collectors.joining(" "));
  }
}

package io.capstan.client.shell.bulk.preview;

import static io.capstan.client.shell.output.ShellWords.quoted;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.bulk.input.Format;
import io.capstan.client.shell.bulk.mapping.JsonRows;
import io.capstan.client.shell.bulk.mapping.JsonShape;
import io.capstan.client.shell.bulk.mapping.LoadPlan;
import io.capstan.client.shell.bulk.mapping.LoadedLine.RowToPut;
import io.capstan.client.shell.bulk.mapping.Origin;
import io.capstan.client.shell.bulk.mapping.RowAssembly.Component;
import io.capstan.client.shell.output.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Advice for options that probably do not select what the user meant.
 *
 * @param command the user's command, without the options that describe the file's records
 */
public record OptionAdvice(JsonShape shape, String command) {

  /** Returns the command for the file, if it is recognized as another store's export. */
  public Optional<String> exportCommand() {
    return Origin.recognize(shape)
        .map(origin ->
            "for this export of "
                + origin.title()
                + ", run: "
                + command
                + " --from "
                + origin
                + (origin == Origin.DYNAMODB ? " --key PARTITION_KEY [--key SORT_KEY]" : ""));
  }

  /** Returns the warnings. Throws instead if a json file yields no row and the remedy is known. */
  List<String> warnings(Preview preview) {
    LoadPlan plan = preview.plan();
    if (preview.data().isEmpty() || plan.origin() != null) {
      return List.of();
    }
    List<RowToPut> rows = preview.rows();
    if (rows.isEmpty()) {
      return withoutRows(plan).stream().toList();
    }
    Optional<String> misread =
        Origin.recognize(shape).flatMap(origin -> misreading(origin, preview, rows));
    if (misread.isPresent()) {
      return List.of(misread.get() + "; " + exportCommand().orElseThrow());
    }
    return Stream.of(
            objectKey(preview)
                .map(key ->
                    "the key is a JSON object, and is stored as its text; select a member with --key "
                        + key
                        + ".NAME"),
            base64(plan, Component.KEY, rows.stream().map(RowToPut::key)),
            base64(plan, Component.VALUE, rows.stream().map(RowToPut::value)))
        .flatMap(Optional::stream)
        .toList();
  }

  private Optional<String> withoutRows(LoadPlan plan) {
    String problem = "with these options, the first records yield no row";
    Optional<String> remedy = exportCommand().or(() -> nestedKey(plan));
    if (remedy.isPresent() && plan.format() == Format.JSON) {
      throw CommandFailed.usage(problem, remedy.get());
    }
    return remedy.map(text -> problem + "; " + text);
  }

  /** Returns the options that reach the key, if it occurs deeper in the documents. */
  private Optional<String> nestedKey(LoadPlan plan) {
    String key = plan.columns().keys().get(0);
    if (plan.records() != null || shape.has(key)) {
      return Optional.empty();
    }
    return shape.paths().stream()
        .filter(path -> path.endsWith("." + key))
        .map(path -> path.split("\\[]\\.", -1))
        .filter(parts -> parts.length <= 2)
        .findFirst()
        .map(parts ->
            "give "
                + (parts.length == 2 ? "--records " + quoted(parts[0]) + " " : "")
                + "--key "
                + quoted(parts[parts.length - 1]));
  }

  private Optional<String> misreading(Origin origin, Preview preview, List<RowToPut> rows) {
    LoadPlan plan = preview.plan();
    Set<Component> decoded = plan.columns().assembly().base64();
    String value = plan.columns().valueColumn();
    if (plan.format().isDelimited()) {
      return Optional.of("the file is JSON, not " + plan.format());
    }
    if (plan.records() == null && origin.records(shape) != null && !shape.has("Item")) {
      return Optional.of("a whole export is loaded as one row");
    }
    if (origin.hasBase64Values()
        && !decoded.contains(Component.VALUE)
        && (value == null || value.equalsIgnoreCase("value"))) {
      return Optional.of("the values are base64, and are stored undecoded");
    }
    if (origin == Origin.ETCD
        && !decoded.contains(Component.KEY)
        && plan.columns().keys().contains("key")) {
      return Optional.of("the keys are base64, and are stored undecoded");
    }
    boolean presetAcceptsMore =
        origin.hasBase64Values() || plan.columns().keys().get(0).startsWith("_id.$");
    return presetAcceptsMore && rows.size() < preview.data().size()
        ? Optional.of("these options reject some records")
        : objectKey(preview).map(key -> "the key is a JSON object, and is stored as its text");
  }

  private static Optional<String> objectKey(Preview preview) {
    return preview.plan().format().isDelimited()
        ? Optional.empty()
        : preview.plan().columns().keys().stream()
            .filter(
                key -> preview.data().stream().anyMatch(record -> JsonRows.hasObject(record, key)))
            .findFirst();
  }

  /**
   * Warns if all fields are base64 of text and some are padded. Words and IDs lack the padding, and
   * hashes and tokens do not decode to text.
   */
  private static Optional<String> base64(LoadPlan plan, Component part, Stream<byte[]> fields) {
    List<String> texts =
        fields.map(field -> new String(field, StandardCharsets.ISO_8859_1)).toList();
    boolean encoded =
        !plan.columns().assembly().base64().contains(part)
            && texts.stream().anyMatch(text -> text.endsWith("="))
            && texts.stream().allMatch(OptionAdvice::isEncodedText);
    return encoded
        ? Optional.of(
            "the %1$ss look like base64, and are stored undecoded; --base64 %1$s decodes them"
                .formatted(part))
        : Optional.empty();
  }

  private static boolean isEncodedText(String field) {
    return JsonShape.isPaddedBase64(field)
        && Bytes.utf8(Base64.getDecoder().decode(field))
            .filter(text -> text.chars().allMatch(c -> c >= ' ' || "\t\r\n".indexOf(c) >= 0))
            .isPresent();
  }
}

package io.capstan.client.shell.bulk.input;

import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;

/** The file formats for load and export. */
public enum Format {
  /** Comma-separated fields, quoted where necessary (RFC 4180). */
  CSV,
  /** Tab-separated fields, without quoting. */
  TSV,
  /** One JSON object per line. */
  JSONL,
  /** JSON documents in any layout, which are records or contain them. */
  JSON,
  /** Values only, one per line. */
  LINES;

  public static final String GZIP = ".gz";

  /** Returns the format implied by the file extension, ignoring a gzip suffix. */
  public static Optional<Format> of(Path file) {
    String name = withoutGzip(file.toString().toLowerCase(Locale.ROOT));
    return switch (name.substring(name.lastIndexOf('.') + 1)) {
      case "csv" -> Optional.of(CSV);
      case "tsv", "tab" -> Optional.of(TSV);
      case "jsonl", "ndjson" -> Optional.of(JSONL);
      case "json" -> Optional.of(JSON);
      default -> Optional.empty();
    };
  }

  private static String withoutGzip(String name) {
    return name.endsWith(GZIP) ? name.substring(0, name.length() - GZIP.length()) : name;
  }

  public Dialect dialect() {
    return switch (this) {
      case CSV -> new Dialect(',', '"');
      case TSV -> new Dialect('\t', Dialect.NONE);
      case JSONL, JSON, LINES -> Dialect.LINES;
    };
  }

  public boolean isDelimited() {
    return this == CSV || this == TSV;
  }

  /** Returns the word for a record in messages. */
  public String recordNoun() {
    return this == JSON ? "record" : "line";
  }

  /** Returns the name used on the command line. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}

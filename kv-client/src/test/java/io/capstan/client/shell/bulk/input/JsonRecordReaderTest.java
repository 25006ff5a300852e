package io.capstan.client.shell.bulk.input;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.bulk.mapping.Columns;
import io.capstan.client.shell.bulk.mapping.LoadPlan;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the reader with a generator that knows the text and position of every record. */
final class JsonRecordReaderTest {
  private static final String SEEDS = "io.capstan.client.shell.bulk.input.RecordReaderTest#seeds";

  @ParameterizedTest
  @MethodSource(SEEDS)
  void recordsAreReadVerbatimInAnyLayoutAndFromAnyBoundary(long seed) throws IOException {
    var random = new Random(seed);
    for (int round = 0; round < 30; round++) {
      var generated = new Generator(random, random.nextBoolean() ? "a.b" : null);
      for (int i = round == 0 ? 500 : random.nextInt(5); i > 0; i--) {
        generated.document();
        generated.text.append(generated.space());
      }
      try (FileChannel file = file(generated.text.toString())) {
        List<TextRecord> records = read(file, generated.path, Position.START);
        assertEquals(generated.records, described(records), "seed " + seed);
        int done = random.nextInt(records.size() + 1);
        Position from = done == 0 ? Position.START : records.get(done - 1).next();
        assertEquals(
            generated.records.subList(done, records.size()),
            described(read(file, generated.path, from)),
            "seed " + seed);
      }
    }
  }

  @ParameterizedTest
  @MethodSource(SEEDS)
  void aCutAtAnyByteOfADocumentIsReported(long seed) throws IOException {
    var random = new Random(seed);
    for (int round = 0; round < 6; round++) {
      var generated = new Generator(random, round % 2 == 0 ? "a.b" : null);
      generated.document();
      try (FileChannel file = file(generated.text.toString())) {
        for (long size = file.size() - 1; size > 0; size--) {
          String problem = firstProblem(file.truncate(size), generated.path);
          assertTrue(
              problem.contains("truncated"), size + " of " + generated.text + ": " + problem);
        }
      }
    }
  }

  @Test
  void oversizedAndScalarElementsAreRejectedAlone() throws IOException {
    try (FileChannel file =
        file("[{\"a\":\"" + "x".repeat(RecordReader.RECORD_BYTES_MAX) + "\"},\"]\",{}]")) {
      assertEquals(
          List.of("longer than 8 MiB", "the record is not a JSON object", ""),
          read(file, null, Position.START).stream().map(TextRecord::problem).toList());
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'k':oops,'items':[\n{'k':2}\n]}",
        "{'items':[\n{'k':2},\n{'k':3}\n],'k':oops}",
        "{\n'k':oops,\n'owner':\n{\n'k':2\n}\n}",
        "{'k':oops,'items':\n[\n{'k':2}\n]\n}",
        "{'items':\n[\n{'k':2},\n{'k':oops}\n]\n}",
        "{'k':",
        "{'k':1,'items':["
      })
  void theInnerObjectsOfAMalformedRecordAreNotRecords(String malformed) throws IOException {
    try (FileChannel file = file((malformed + "\n{'k':8}\n{'k':9}\n").replace('\'', '"'))) {
      List<TextRecord> records = read(file, null, Position.START);

      assertTrue(records.get(0).problem().startsWith("bad JSON"));
      assertEquals(
          List.of("{\"k\":8}", "{\"k\":9}"),
          records.stream()
              .filter(record -> record.problem().isEmpty())
              .map(record -> new String(record.text(), UTF_8))
              .toList());
    }
  }

  private static String firstProblem(FileChannel file, @Nullable String path) throws IOException {
    try {
      return read(file, path, Position.START).get(0).problem();
    } catch (CommandFailed e) {
      return e.toString();
    }
  }

  private static FileChannel file(String text) throws IOException {
    FileChannel file = TemporaryFile.open();
    Channels.newOutputStream(file).write(text.getBytes(UTF_8));
    return file;
  }

  private static List<TextRecord> read(FileChannel file, @Nullable String path, Position from)
      throws IOException {
    var plan =
        new LoadPlan(
            Format.JSON, Dialect.LINES, false, new Columns("k", null, Columns.By.AUTO), path, null);
    Records reader = plan.read(file, Position.START, from);
    List<TextRecord> records = new ArrayList<>();
    for (TextRecord next = reader.next(); next != null; next = reader.next()) {
      records.add(next);
    }
    return records;
  }

  private static List<String> described(List<TextRecord> records) {
    return records.stream()
        .map(each -> each.line() + ":" + each.column() + new String(each.text(), UTF_8))
        .toList();
  }

  private static final class Generator {
    final StringBuilder text = new StringBuilder();
    final List<String> records = new ArrayList<>();
    final @Nullable String path;
    private final Random random;
    private final boolean minified;
    private long line = 1;
    private long column = 1;
    private int counted;

    Generator(Random random, @Nullable String path) {
      this.random = random;
      this.path = path;
      this.minified = random.nextBoolean();
    }

    void document() {
      text.append(path == null ? "" : "{\"b\":" + value(2) + ",\"a\":{\"b\":" + space());
      if (random.nextInt(3) == 0) {
        record();
      } else {
        text.append('[');
        for (int i = random.nextInt(4); i > 0; i--) {
          record();
          text.append(space()).append(i > 1 ? "," + space() : "");
        }
        text.append(']');
      }
      text.append(path == null ? "" : "},\"z\":" + value(2) + "}");
    }

    private void record() {
      for (int next : text.substring(counted).codePoints().toArray()) {
        line += next == '\n' ? 1 : 0;
        column = next == '\n' ? 1 : column + 1;
      }
      counted = text.length();
      String object = object(2);
      records.add(line + ":" + column + object);
      text.append(object);
    }

    private String object(int depth) {
      return "{"
          + space()
          + "\"a\":"
          + space()
          + value(depth)
          + ",\"b\""
          + space()
          + ":"
          + value(depth)
          + "}";
    }

    private String value(int depth) {
      return switch (random.nextInt(depth == 0 ? 2 : 4)) {
        case 0 ->
            pick("null", "true", "false", "-0.10E+400", "12345678901234567890123", "[]", "{}");
        case 1 -> "\"" + pick("", "]},{[", "é😀") + pick("", "\\\\", "\\\"", "\\u0022") + "\"";
        case 2 -> "[" + value(depth - 1) + "," + space() + value(depth - 1) + "]";
        default -> object(depth - 1);
      };
    }

    String space() {
      return minified ? "" : pick("", " ", "\n", "\r\n\t");
    }

    private String pick(String... choices) {
      return choices[random.nextInt(choices.length)];
    }
  }
}

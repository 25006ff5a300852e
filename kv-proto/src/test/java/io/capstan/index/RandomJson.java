package io.capstan.index;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** A generator of documents and pointers from few names, so that pointers often match. */
record RandomJson(Random random) {
  private static final List<String> NAMES =
      List.of("a", "a", "\\u0061", "b", "b", "0", "", "a/b", "a\\/b", "~1", "é", "\\u00E9");
  private static final List<String> STEPS =
      List.of("a", "a", "a", "b", "b", "0", "0", "1", "", "a~1b", "~01", "é", "00", "-");
  private static final List<String> PIECES =
      List.of(
          ("a|b| |plain text of some length|é|€|😀|\u007f|\uFFFF|]|}|,|\\\"|\\\\|\\/|\\b|\\f|\\n|\\r|\\t"
                  + "|\\u0000|\\u0001|\\u0002|\\u07ff|\\u0800|\\uD83D|\\ude00|\\uFFFF"
                  + "|2026-03-05T10:15|:30.5|Z|+01:00")
              .split("\\|", -1));
  private static final byte[] SYNTAX = "{}[]:,\"\\u0123456789eE+-.tfn \t\r\n/".getBytes(UTF_8);
  private static final int[] EDGES = {
    0, 0x0C, 0x1F, 0x7F, 0x80, 0x8F, 0x90, 0x9F, 0xA0, 0xBF, 0xC0, 0xC1, 0xC2, 0xE0, 0xED, 0xF0,
    0xF4, 0xF5, 0xFF
  };

  List<String> fields() {
    int count = random.nextInt(4) == 0 ? 2 + random.nextInt(2) : 1;
    return Stream.generate(() -> repeat(1 + random.nextInt(3), "", () -> "/" + pick(STEPS)))
        .limit(count)
        .toList();
  }

  ByteString document() {
    return ByteString.copyFromUtf8((random.nextInt(20) == 0 ? "\uFEFF" : "") + value(3));
  }

  /** Replaces, inserts or deletes a few bytes. */
  ByteString mutate(ByteString document) {
    int start = random.nextInt(document.size() + 1);
    int end = Math.min(document.size(), start + random.nextInt(3));
    return document
        .substring(0, start)
        .concat(noise(random.nextInt(3)))
        .concat(document.substring(end));
  }

  ByteString noise(int size) {
    byte[] bytes = new byte[size];
    for (int i = 0; i < size; i++) {
      bytes[i] =
          switch (random.nextInt(6)) {
            case 0 -> (byte) random.nextInt();
            case 1 -> (byte) EDGES[random.nextInt(EDGES.length)];
            default -> SYNTAX[random.nextInt(SYNTAX.length)];
          };
    }
    return ByteString.copyFrom(bytes);
  }

  /** Returns a quoted string of bytes from the edges of UTF-8's ranges. */
  ByteString edgyString() {
    byte[] bytes = new byte[2 + random.nextInt(3)];
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = (byte) (i == 0 ? EDGES[random.nextInt(10, 19)] : EDGES[random.nextInt(3, 11)]);
    }
    return ByteString.copyFromUtf8('"' + "x".repeat(random.nextInt(10)))
        .concat(ByteString.copyFrom(bytes))
        .concat(ByteString.copyFromUtf8("x".repeat(random.nextInt(10)) + '"'));
  }

  String number() {
    String whole = random.nextInt(3) == 0 ? "0" : (1 + random.nextInt(9)) + digits(4);
    String exponent =
        pick(List.of("e", "E", "e+", "e-", "E-0"))
            + pick(List.of("0", "1", "2", "125", "127", "999"));
    return pick(List.of("", "-"))
        + whole
        + (random.nextBoolean() ? "." + digits(random.nextInt(9) == 0 ? 40 : 3) + digit() : "")
        + (random.nextInt(3) == 0 ? exponent : "");
  }

  private String value(int depth) {
    String value =
        switch (random.nextInt(depth == 3 ? 5 : 0, depth == 0 ? 6 : 11)) {
          case 0 -> pick(List.of("true", "false", "null"));
          case 1, 2 -> number();
          case 3, 4, 5 -> '"' + repeat(4, "", () -> pick(PIECES)) + '"';
          case 6, 7 -> "[" + space() + repeat(5, ",", () -> value(depth - 1)) + "]";
          default -> "{" + space() + repeat(7, ",", () -> member(depth - 1)) + "}";
        };
    return space() + value + space();
  }

  private String member(int depth) {
    return space() + '"' + pick(NAMES) + '"' + space() + ":" + value(depth);
  }

  private String space() {
    return random.nextInt(8) == 0 ? pick(List.of(" ", "\t", "\r\n")) : "";
  }

  private String digits(int max) {
    return repeat(max, "", this::digit);
  }

  private String digit() {
    return pick(List.of("0", "0", "0", "1", "5", "9"));
  }

  private String repeat(int max, String separator, Supplier<String> part) {
    return Stream.generate(part).limit(random.nextInt(max + 1)).collect(joining(separator));
  }

  <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}

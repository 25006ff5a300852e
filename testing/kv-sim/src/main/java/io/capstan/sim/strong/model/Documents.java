package io.capstan.sim.strong.model;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The values of registers, most of which are JSON objects, and the model's own reading of their
 * fields. A field's value is a {@link Boolean}, a {@link BigDecimal} or a {@link String}.
 */
public final class Documents {
  static final String STATUS = "status";
  static final String RANK = "rank";
  static final String LABELS = "labels";

  /** Few values, so that rows tie. Some are prefixes of others, and two spell one number. */
  private static final List<String> STATUSES = List.of("\"open\"", "\"opened\"", "\"done\"");

  private static final List<String> RANKS =
      List.of("-10", "-1.5", "0", "2", "2.0", "10", "true", "\"2\"");
  private static final List<String> LABEL_VALUES = List.of("\"\"", "\"a\"", "\"ab\"", "\"b\"");

  private static final String ID_FIELD = "{\"id\":\"";
  private static final Pattern FIELD = Pattern.compile("\"(\\w+)\":(?:\\[([^]]*)]|([^,}]+))");

  private Documents() {}

  /** Returns a value that contains the id. It may lack fields, or not be JSON. */
  public static String withId(String id, RandomGenerator random) {
    if (random.nextInt(12) == 0) {
      return id;
    }
    StringBuilder json = new StringBuilder(ID_FIELD).append(id).append('"');
    for (String field : List.of(STATUS, RANK, LABELS)) {
      if (random.nextInt(12) > 0) {
        json.append(",\"").append(field).append("\":").append(anyJson(field, random));
      }
    }
    return json.append('}').toString();
  }

  /** Returns the text from a value's id on. */
  static String fromId(String value) {
    return value.startsWith(ID_FIELD) ? value.substring(ID_FIELD.length()) : value;
  }

  private static String anyJson(String field, RandomGenerator random) {
    if (random.nextInt(20) == 0) {
      return "null";
    }
    return field.equals(LABELS) && random.nextInt(6) > 0
        ? Stream.generate(() -> anyLiteral(field, random))
            .limit(random.nextInt(4))
            .collect(Collectors.joining(",", "[", "]"))
        : anyLiteral(field, random);
  }

  private static String anyLiteral(String field, RandomGenerator random) {
    List<String> choices =
        switch (field) {
          case STATUS -> STATUSES;
          case RANK -> RANKS;
          default -> LABEL_VALUES;
        };
    return choices.get(random.nextInt(choices.size()));
  }

  /** Returns one of the values that a field can have. */
  static Object anyValue(String field, RandomGenerator random) {
    return parse(anyLiteral(field, random));
  }

  /** Returns the distinct values of a field: none, one, or the elements of an array. */
  static List<Object> values(String document, String field) {
    Matcher found = FIELD.matcher(document);
    while (found.find()) {
      if (found.group(1).equals(field)) {
        return Stream.of((found.group(2) == null ? found.group(3) : found.group(2)).split(",", -1))
            .filter(literal -> !literal.isEmpty() && !literal.equals("null"))
            .map(Documents::parse)
            .distinct()
            .toList();
      }
    }
    return List.of();
  }

  /** Returns every combination of the fields' values. */
  static List<List<Object>> tuples(String document, List<String> fields) {
    List<List<Object>> tuples = List.of(List.of());
    for (String field : fields) {
      List<List<Object>> longer = new ArrayList<>();
      for (Object value : values(document, field)) {
        tuples.forEach(
            tuple -> longer.add(Stream.concat(tuple.stream(), Stream.of(value)).toList()));
      }
      tuples = longer;
    }
    return tuples;
  }

  private static Object parse(String literal) {
    if (literal.startsWith("\"")) {
      return literal.substring(1, literal.length() - 1);
    }
    if (literal.equals("true")) {
      return true;
    }
    return new BigDecimal(literal);
  }

  /** Orders booleans before numbers, and numbers before text. */
  static int compare(Object one, Object other) {
    if (one instanceof BigDecimal a && other instanceof BigDecimal b) {
      return a.compareTo(b);
    }
    return kind(one) == kind(other)
        ? one.toString().compareTo(other.toString())
        : kind(one) - kind(other);
  }

  static int kind(Object value) {
    if (value instanceof Boolean) {
      return 0;
    }
    return value instanceof BigDecimal ? 1 : 2;
  }
}

package io.capstan.spring.codec;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.Serializable;
import java.math.BigDecimal;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Date;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.security.core.authority.SimpleGrantedAuthority;

/** Generated values, and generated classes that change between two deployments. */
class ObjectCodecPropertyTest {
  private static final int CLASSES = 150;

  record Plain(Object value) {}

  record Stored(Object value) implements Serializable {}

  private enum Kind {
    RECORD,
    SERIALIZABLE_RECORD,
    VERSIONED_RECORD,
    VERSIONED_CLASS,
    SUBCLASS,
    MIGRATING_CLASS
  }

  /** One version of a class. A subclass inherits its field "a", if it has one. */
  private record Shape(Kind kind, List<String> fields) {
    String source(String name) {
      String version = "static final long serialVersionUID = 1; ";
      String factory = "public static Object of() { return new %s(%s); } ";
      if (kind.name().endsWith("RECORD")) {
        return "public record %s(%s) %s { %s }"
            .formatted(
                name,
                join(fields, field -> "long " + field, ", "),
                kind == Kind.RECORD ? "" : "implements java.io.Serializable",
                (kind == Kind.VERSIONED_RECORD ? version : "")
                    + factory.formatted(name, join(fields, field -> "7", ", ")));
      }
      boolean inherits = inherits();
      return "public static class %s %s implements java.io.Serializable { %s }"
          .formatted(
              name,
              inherits ? "extends Parent" : "",
              version
                  + factory.formatted(name, "")
                  + join(
                      fields.subList(inherits ? 1 : 0, fields.size()),
                      "long %s = 7;"::formatted,
                      "")
                  + "public String toString() { return \"\"%s; }"
                      .formatted(join(fields, field -> " + \" " + field + "=\" + " + field, ""))
                  + (kind == Kind.MIGRATING_CLASS
                      ? "private void readObject(java.io.ObjectInputStream in) throws Exception { in.defaultReadObject(); }"
                      : ""));
    }

    boolean inherits() {
      return kind == Kind.SUBCLASS && fields.contains("a");
    }

    boolean survivesInASession(Shape next) {
      return switch (kind) {
        case RECORD -> equals(next);
        case SERIALIZABLE_RECORD -> fields.containsAll(next.fields);
        case VERSIONED_RECORD, VERSIONED_CLASS, SUBCLASS ->
            fields.containsAll(next.fields) || next.fields.containsAll(fields);
        case MIGRATING_CLASS -> true;
      };
    }
  }

  private final Random random = new Random(1);

  @Test
  void everyValueComesBackAsItWasPut() {
    var codec = new ObjectCodec(getClass().getClassLoader());
    for (int i = 0; i < 500; i++) {
      Object value = value(3);
      assertEquals(value, codec.decode(codec.encode(value)));
      assertEquals(value, codec.allowingCompatibleChanges().decode(codec.encode(value)));
    }
  }

  @Test
  void aCacheReadsOnlyUnchangedClassesAndASessionAlsoCompatibleOnes(@TempDir Path folder)
      throws Exception {
    List<Shape> before =
        Stream.generate(() -> shape(pick(List.of(Kind.values())))).limit(CLASSES).toList();
    List<Shape> after = before.stream().map(old -> shape(old.kind())).toList();
    try (var old = deploy(folder.resolve("old"), before);
        var next = deploy(folder.resolve("next"), after)) {
      ObjectCodec cache = new ObjectCodec(next);
      for (int i = 0; i < CLASSES; i++) {
        Object value = nest(create(old, i));
        byte[] stored = new ObjectCodec(old).encode(value);
        String change = before.get(i) + " to " + after.get(i) + " in " + value;
        assertEquals(value.toString(), new ObjectCodec(old).decode(stored).toString());
        assertRead(before.get(i).equals(after.get(i)), cache, stored, change);
        boolean survives = before.get(i).survivesInASession(after.get(i));
        assertRead(survives, cache.allowingCompatibleChanges(), stored, change);
      }
    }
  }

  @Test
  void aNewSuperclassIsNoticedIfAnotherObjectAlreadyHadIt(@TempDir Path folder) throws Exception {
    Shape child = new Shape(Kind.SUBCLASS, List.of("a", "c"));
    Shape orphan = new Shape(Kind.SUBCLASS, List.of("c"));
    try (var old = deploy(folder.resolve("old"), List.of(child, orphan));
        var next = deploy(folder.resolve("next"), List.of(child, child))) {
      byte[] stored = new ObjectCodec(old).encode(List.of(create(old, 0), create(old, 1)));
      assertRead(false, new ObjectCodec(next), stored, "a new superclass");
    }
  }

  private static Object create(ClassLoader classes, int index) throws ReflectiveOperationException {
    return classes.loadClass("App$C" + index).getMethod("of").invoke(null);
  }

  private static void assertRead(boolean expected, ObjectCodec codec, byte[] bytes, String change) {
    if (expected) {
      assertTrue(codec.decode(bytes).toString().contains("c=7"), change);
    } else {
      var refusal = assertThrows(IllegalArgumentException.class, () -> codec.decode(bytes), change);
      assertTrue(refusal.toString().contains("App$"), refusal::toString);
    }
  }

  private Shape shape(Kind kind) {
    return new Shape(
        kind, Stream.of("a", "b", "c").filter(f -> f.equals("c") || random.nextBoolean()).toList());
  }

  private URLClassLoader deploy(Path folder, List<Shape> shapes) throws IOException {
    Path source = Files.createDirectories(folder).resolve("App.java");
    Files.writeString(
        source,
        IntStream.range(0, shapes.size())
            .mapToObj(i -> shapes.get(i).source("C" + i))
            .collect(
                Collectors.joining(
                    "\n",
                    "public class App { static class Parent implements java.io.Serializable { long a = 7; }",
                    "}")));
    String[] arguments = {"-proc:none", "-cp", folder.toString(), source.toString()};
    assertEquals(0, ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments));
    return new URLClassLoader(new URL[] {folder.toUri().toURL()}, getClass().getClassLoader());
  }

  private Object nest(Object value) {
    return random.nextInt(3) == 0 ? value : nest(wrap(value));
  }

  private Object wrap(Object value) {
    return pick(
        List.of(
            new Plain(value),
            new Stored(value),
            List.of(value, value),
            new ArrayList<>(List.of(value)),
            new HashSet<>(List.of(value)),
            Map.of("key", value),
            Map.of(value, 1)));
  }

  private Object value(int depth) {
    Instant time = Instant.ofEpochSecond(random.nextInt(), random.nextInt(1_000_000_000));
    List<Supplier<Object>> kinds =
        List.of(
            random::nextLong,
            () -> pick(List.of(-0.0, Double.NaN, "", "\ud83d", Kind.RECORD)),
            () -> BigDecimal.valueOf(random.nextLong(), random.nextInt(40) - 10),
            () -> time.atZone(ZoneId.of("Europe/Paris")),
            () -> Date.from(time),
            () -> new UUID(random.nextLong(), 1),
            () -> new SimpleGrantedAuthority("ROLE_" + random.nextInt()));
    return depth > 0 && random.nextBoolean() ? wrap(value(depth - 1)) : pick(kinds).get();
  }

  private <T> T pick(List<? extends T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private static String join(List<String> fields, Function<String, String> text, String separator) {
    return fields.stream().map(text).collect(Collectors.joining(separator));
  }
}

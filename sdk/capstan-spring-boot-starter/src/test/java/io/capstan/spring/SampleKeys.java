package io.capstan.spring;

import java.io.File;
import java.math.BigDecimal;
import java.math.MathContext;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Currency;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TimeZone;
import java.util.stream.Stream;
import javax.management.ObjectName;
import javax.naming.ldap.LdapName;
import javax.security.auth.x500.X500Principal;
import javax.xml.namespace.QName;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.http.MediaType;
import org.springframework.security.core.userdetails.User;
import org.springframework.util.MimeType;

/**
 * A generator of cache keys. A key's value comes from one source of randomness, and the details
 * that {@code equals} ignores come from another, so that equal keys often differ in their state.
 */
@SuppressWarnings({"EqualsGetClass", "AddressSelection"}) // applications have such keys
record SampleKeys(Random values, Random details) {
  interface Kind {
    Object create(SampleKeys from) throws Exception;
  }

  /** Unequal keys that have the same row, and so replace each other's entries. */
  private static final Kind ARRAYS =
      from -> new SimpleKey(from.values.nextBoolean() ? new int[] {1} : new Integer[] {1}, 0);

  /** The keys that worked in release 4. */
  static final List<Kind> FIELD_WISE =
      List.of(
          SampleKeys::word,
          from -> from.number(),
          from -> (long) from.number(),
          from -> BigDecimal.valueOf(10, from.number()),
          from -> DayOfWeek.of(1 + from.number()),
          from -> LocalDate.ofEpochDay(from.number()),
          from -> new Pair(from.word(), from.number()),
          from -> new Query(from.word(), from.number(), DayOfWeek.of(1 + from.number())),
          from -> new Listed(from.word(), DayOfWeek.of(1 + from.number())),
          from -> new SimpleKey(new int[] {from.number()}, from.word()),
          from -> URI.create("http://example.test/" + from.word()));

  /** The keys for which equal keys have the same row. */
  static final List<Kind> NORMALIZED =
      List.of(
          from -> new LdapName(from.anyCase("uid=" + from.word()) + ",dc=test"),
          from -> new X500Principal(from.anyCase("CN=" + from.word())),
          from -> Path.of(from.word()),
          from -> new File(from.word()),
          from ->
              InetAddress.getByAddress(from.detail(), new byte[] {127, 0, 0, (byte) from.number()}),
          from -> InetSocketAddress.createUnresolved(from.anyCase("host"), from.number()),
          from -> Charset.forName(List.of("UTF-8", "UTF-16", "ASCII").get(from.number())),
          from -> TimeZone.getTimeZone("GMT+" + from.number()),
          from -> Object.class.getMethod(List.of("wait", "notify", "toString").get(from.number())),
          from -> URI.create(from.anyCase("http://host/%c3%a4") + from.word()),
          from -> URI.create((from.details.nextBoolean() ? "file:/" : "file:///") + from.word()),
          from -> ByteBuffer.wrap(from.word().getBytes(StandardCharsets.UTF_8)),
          from -> User.withUsername(from.word()).password("").roles(from.detail()).build(),
          from -> new Entity(from.number(), from.detail()),
          from -> from.details.nextBoolean() ? new Entity(7, "") : new Entity(7, "") {},
          from -> from.details.nextBoolean() ? new Entity(7, "") : new Reference(new Entity(7, "")),
          from -> new Hidden(from.word()),
          from -> from.used(new Lazy(from.word())),
          from -> from.used(new MediaType("text", from.word())),
          from -> from.used(new MimeType("text", from.word())),
          from -> new Login(from.anyCase(from.word()), from.detail()),
          from ->
              new Money(
                  BigDecimal.valueOf(from.number()).setScale(from.details.nextInt(3)),
                  Currency.getInstance("EUR")));

  /** The keys for which equal keys may have different rows. */
  static final List<Kind> GUARDED =
      List.of(
          from -> Fraction.of(1 + from.number(), 1 + from.details.nextInt(3)),
          from ->
              from.details.nextBoolean() ? new Edge(from.word(), "z") : new Edge("z", from.word()),
          from -> from.details.nextBoolean() ? new Cat(from.number()) : new Dog(from.number()),
          ARRAYS,
          from -> new QName("space", from.word(), from.detail()),
          from -> new ObjectName("a:" + (from.details.nextBoolean() ? "b=1,c=2" : "c=2,b=1")),
          from -> new MathContext(from.number()),
          from -> new Tagged(from.word()));

  /** Returns the kinds for which one instance has exactly the hits of an in-memory cache. */
  static List<Kind> comparableKinds() {
    return Stream.of(FIELD_WISE, NORMALIZED, GUARDED)
        .flatMap(List::stream)
        .filter(kind -> !kind.equals(ARRAYS))
        .toList();
  }

  /** Returns a key of a kind, which may be nested in another key. */
  Object next(Kind kind) throws Exception {
    Object key = kind.create(this);
    return switch (values.nextInt(12)) {
      case 0 -> new SimpleKey(key, 1);
      case 1 -> new Pair(key, 1);
      case 2 -> details.nextBoolean() ? List.of(key) : new ArrayList<>(List.of(key));
      case 3 -> Map.of("k", key);
      case 4 -> Optional.of(key);
      case 5 -> new Query(key, 1, DayOfWeek.MONDAY);
      case 6 -> new LinkedHashSet<>(shuffled(key, "other"));
      default -> key;
    };
  }

  private List<Object> shuffled(Object... elements) {
    List<Object> list = Arrays.asList(elements);
    Collections.shuffle(list, details);
    return list;
  }

  private int number() {
    return values.nextInt(3);
  }

  /** The first two have the same hash code. */
  private String word() {
    return List.of("Aa", "BB", "c").get(number());
  }

  private String detail() {
    return "d" + details.nextInt(3);
  }

  private String anyCase(String text) {
    return details.nextBoolean() ? text.toUpperCase(Locale.ROOT) : text;
  }

  private Object used(Object key) {
    if (details.nextBoolean()) {
      String unused = key.toString(); // fills lazily computed fields
    }
    return key;
  }

  record Pair(Object first, int second) {}

  /** A class with the methods that Lombok generates. */
  static class Query {
    private final Object text;
    private final int page;
    private final DayOfWeek day;

    Query(Object text, int page, DayOfWeek day) {
      this.text = text;
      this.page = page;
      this.day = day;
    }

    Object getText() {
      return text;
    }

    boolean canEqual(Object other) {
      return other instanceof Query;
    }

    @Override
    public boolean equals(@Nullable Object object) {
      if (!(object instanceof Query other) || !other.canEqual(this) || page != other.page) {
        return false;
      }
      Object mine = getText();
      Object theirs = other.getText();
      return mine.equals(theirs) && day == other.day;
    }

    @Override
    public int hashCode() {
      return 59 * text.hashCode() + day.hashCode() + page;
    }
  }

  /** A field-wise class whose bytecode does not show it. */
  record Listed(String name, DayOfWeek day) {
    @Override
    public boolean equals(@Nullable Object object) {
      return object instanceof Listed other
          && List.of(name, day).equals(List.of(other.name, other.day));
    }

    @Override
    public int hashCode() {
      return Objects.hash(name, day);
    }
  }

  static class Entity {
    private final @Nullable Integer id;
    final String name;

    Entity(@Nullable Integer id, String name) {
      this.id = id;
      this.name = name;
    }

    @Nullable Integer getId() {
      return id;
    }

    @Override
    public boolean equals(@Nullable Object object) {
      return this == object
          || (object instanceof Entity other
              && getId() != null
              && Objects.equals(getId(), other.getId()));
    }

    @Override
    public int hashCode() {
      return Entity.class.hashCode();
    }
  }

  /** A proxy like those of a persistence provider. */
  static final class Reference extends Entity {
    private final Entity target;

    Reference(Entity target) {
      super(null, "");
      this.target = target;
    }

    @Override
    @Nullable Integer getId() {
      return target.getId();
    }
  }

  static final class Hidden {
    private final transient String value;

    Hidden(String value) {
      this.value = value;
    }

    @Override
    public boolean equals(@Nullable Object object) {
      return object instanceof Hidden other && value.equals(other.value);
    }

    @Override
    public int hashCode() {
      return value.hashCode();
    }
  }

  static final class Lazy {
    private final String value;
    private int hash;

    Lazy(String value) {
      this.value = value;
    }

    @Override
    public boolean equals(@Nullable Object object) {
      return object instanceof Lazy other && value.equals(other.value);
    }

    @Override
    public int hashCode() {
      hash = hash == 0 ? value.hashCode() : hash;
      return hash;
    }
  }

  record Login(String name, String device) {
    Login {
      Objects.requireNonNull(device);
    }

    @Override
    public boolean equals(@Nullable Object object) {
      return object instanceof Login other && name.equalsIgnoreCase(other.name);
    }

    @Override
    public int hashCode() {
      return name.toLowerCase(Locale.ROOT).hashCode();
    }
  }

  record Money(BigDecimal amount, Currency currency) {
    @Override
    public boolean equals(@Nullable Object object) {
      return object instanceof Money other
          && amount.compareTo(other.amount) == 0
          && currency.equals(other.currency);
    }

    @Override
    public int hashCode() {
      return amount.stripTrailingZeros().hashCode() + currency.hashCode();
    }
  }

  record Fraction(int numerator, int denominator) {
    static Fraction of(int value, int factor) {
      return new Fraction(value * factor, factor);
    }

    @Override
    public boolean equals(@Nullable Object object) {
      return object instanceof Fraction other
          && numerator * other.denominator == other.numerator * denominator;
    }

    @Override
    public int hashCode() {
      return numerator / denominator;
    }
  }

  record Edge(String from, String to) {
    @Override
    public boolean equals(@Nullable Object object) {
      return object instanceof Edge other
          && ((from.equals(other.from) && to.equals(other.to))
              || (from.equals(other.to) && to.equals(other.from)));
    }

    @Override
    public int hashCode() {
      return from.hashCode() + to.hashCode();
    }
  }

  abstract static class Animal {
    private final int id;

    Animal(int id) {
      this.id = id;
    }

    @Override
    public boolean equals(@Nullable Object object) {
      return object instanceof Animal other && id == other.id;
    }

    @Override
    public int hashCode() {
      return id;
    }
  }

  static final class Cat extends Animal {
    Cat(int id) {
      super(id);
    }
  }

  static final class Dog extends Animal {
    Dog(int id) {
      super(id);
    }
  }

  static final class Tagged extends ArrayList<String> {
    private static final long serialVersionUID = 1;
    private final String tag;

    Tagged(String tag) {
      this.tag = tag;
    }

    @Override
    public boolean equals(@Nullable Object object) {
      return object instanceof Tagged other && super.equals(other) && tag.equals(other.tag);
    }

    @Override
    public int hashCode() {
      return tag.hashCode();
    }
  }
}

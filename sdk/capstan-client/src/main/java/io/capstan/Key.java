package io.capstan;

import io.capstan.tuple.Tuple;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A key of several components, for keyspaces that use {@link Codec#tuple()}. Keys sort by their
 * first component, then by the second, and so on. Immutable.
 *
 * <pre>{@code
 * orders.put(Key.of("ann", Instant.now(), id), order);
 * orders.reversed().range(Key.of("ann")).page(20); // Ann's latest orders, and none of Anna's
 * }</pre>
 *
 * <p>Use one type in each position. Components of different types, such as 1 and 1.0, are never
 * equal, and do not sort by value.
 */
public final class Key {
  private final List<Object> components;

  private Key(List<Object> components) {
    this.components = components;
  }

  /**
   * Returns the key with these components. Each is a {@code String}, {@code Long}, {@code Double},
   * {@link Instant} or {@link UUID}. Narrower numbers are widened, so 7 and 7L give the same key.
   *
   * @throws IllegalArgumentException if there is no component, or one has another type
   */
  public static Key of(Object... components) {
    if (components.length == 0) {
      throw new IllegalArgumentException("a key needs at least one component");
    }
    return new Key(Arrays.stream(components).map(Key::widened).toList());
  }

  private static Object widened(Object component) {
    Objects.requireNonNull(component, "a component of the key is null");
    if (component instanceof Integer || component instanceof Short || component instanceof Byte) {
      return ((Number) component).longValue();
    }
    if (component instanceof Float number) {
      return number.doubleValue();
    }
    Tuple.checkType(component);
    return component;
  }

  /** Returns this key followed by more components. */
  public Key append(Object... more) {
    return of(Stream.concat(components.stream(), Arrays.stream(more)).toArray());
  }

  /** Returns the components, as an unmodifiable list. */
  public List<Object> components() {
    return components;
  }

  /** Returns the text at this index, counting from 0. */
  public String getString(int index) {
    return get(index, String.class);
  }

  /** Returns the integer at this index, counting from 0. */
  public long getLong(int index) {
    return get(index, Long.class);
  }

  /** Returns the floating-point number at this index, counting from 0. */
  public double getDouble(int index) {
    return get(index, Double.class);
  }

  /** Returns the instant at this index, counting from 0. */
  public Instant getInstant(int index) {
    return get(index, Instant.class);
  }

  /** Returns the UUID at this index, counting from 0. */
  public UUID getUuid(int index) {
    return get(index, UUID.class);
  }

  private <T> T get(int index, Class<T> type) {
    Object component = components.get(index);
    if (!type.isInstance(component)) {
      throw new ClassCastException(
          "component %s of %s has the type %s, not %s"
              .formatted(index, this, component.getClass().getSimpleName(), type.getSimpleName()));
    }
    return type.cast(component);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Key key && components.equals(key.components);
  }

  @Override
  public int hashCode() {
    return components.hashCode();
  }

  @Override
  public String toString() {
    return components.stream().map(Object::toString).collect(Collectors.joining(", ", "(", ")"));
  }
}

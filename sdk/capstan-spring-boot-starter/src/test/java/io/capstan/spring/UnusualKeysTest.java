package io.capstan.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.capstan.spring.codec.KeyForm;
import io.capstan.spring.codec.KeyText;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.EventObject;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Keys whose classes mislead an experiment with their {@code equals}. */
class UnusualKeysTest {
  /** An entity that falls back to its name if either side has no ID. */
  record Person(@Nullable Object id, @Nullable String name) {
    @Override
    public boolean equals(Object object) {
      return object instanceof Person other
          && ((id != null && other.id != null)
              ? id.equals(other.id)
              : Objects.equals(name, other.name));
    }

    @Override
    public int hashCode() {
      return 1;
    }
  }

  @Test
  void anIdMattersEvenIfAMissingOneMatchesAny() {
    List<Object> ids =
        List.of(
            0L,
            1L,
            2,
            "a",
            "b",
            UUID.randomUUID(),
            UUID.randomUUID(),
            DayOfWeek.MONDAY,
            DayOfWeek.FRIDAY,
            LocalDate.EPOCH,
            LocalDate.MAX,
            List.of(1),
            List.of(2));
    assertEquals(
        ids.size(), ids.stream().map(id -> form(new Person(id, "ann")).text()).distinct().count());
    ids.forEach(id -> assertEquals(form(new Person(id, "ann")), form(new Person(id, "bob"))));
  }

  static class Point {
    final int x;

    Point(int x) {
      this.x = x;
    }

    @Override
    public boolean equals(Object object) {
      return object instanceof Point other && x == other.x;
    }

    @Override
    public int hashCode() {
      return x;
    }
  }

  static final class Colored extends Point {
    final String color;

    Colored(int x, String color) {
      super(x);
      this.color = color;
    }

    @Override
    public boolean equals(Object object) {
      return super.equals(object)
          && (!(object instanceof Colored other) || color.equals(other.color));
    }

    @Override
    public int hashCode() {
      return x;
    }
  }

  @Test
  void subclassesThatEqualOneParentCanDiffer() {
    assertNotEquals(form(new Colored(1, "red")).text(), form(new Colored(1, "blue")).text());
  }

  static final class Digest {
    final DayOfWeek day = DayOfWeek.MONDAY;
    final int hash;
    final transient int hashCode;

    Digest(int hash, int hashCode) {
      this.hash = hash;
      this.hashCode = hashCode;
    }

    @Override
    public boolean equals(Object object) {
      return object instanceof Digest other
          && day == other.day
          && hash == other.hash
          && hashCode == other.hashCode;
    }

    @Override
    public int hashCode() {
      return hash;
    }
  }

  @Test
  void aFieldNamedLikeACachedHashCodeMayBeData() {
    assertNotEquals(form(new Digest(1, 1)).text(), form(new Digest(2, 1)).text());
    assertNotEquals(form(new Digest(1, 1)).text(), form(new Digest(1, 2)).text());
    assertEquals(form(new Digest(1, 1)).group(), form(new Digest(2, 2)).group());
  }

  static final class Locked extends Point {
    final transient ReentrantLock lock = new ReentrantLock();
    final transient List<Locked> cycle = List.of(this, this, this);

    Locked(int x) {
      super(x);
    }
  }

  record Column(Point point) {
    @Override
    public boolean equals(Object object) {
      return object instanceof Column other && point.x / 10 == other.point.x / 10;
    }

    @Override
    public int hashCode() {
      return point.x / 10;
    }
  }

  @Test
  void transientHelpersOfAPartKeepTheRowOfRelease4() {
    var key = new Column(new Locked(11));
    assertEquals(KeyText.of(key), form(key).text());
  }

  /** A class whose only state is a hidden, transient field of the JDK. */
  static final class Event extends EventObject {
    private static final long serialVersionUID = 1;

    Event(String source) {
      super(source);
    }

    @Override
    public boolean equals(Object object) {
      return object instanceof Event other && Objects.equals(source, other.source);
    }

    @Override
    public int hashCode() {
      return Objects.hashCode(source);
    }
  }

  @Test
  void aKeyThatRelease4AcceptedButWhoseStateIsHiddenHasNoEntry() {
    assertEquals(KeyText.of(new Event("a")), KeyText.of(new Event("b")));
    assertEquals(Optional.empty(), KeyForm.of(new Event("a")));
  }

  static final class Casting extends ArrayList<Integer> {
    private static final long serialVersionUID = 1;

    @Override
    @SuppressWarnings("EqualsUnsafeCast") // the fault under test
    public boolean equals(Object object) {
      return super.equals((Casting) object);
    }

    @Override
    public int hashCode() {
      return size();
    }
  }

  @Test
  void aCollectionWhoseEqualsCastsHasAnEntry() {
    var other = new Casting();
    other.add(1);
    assertEquals(form(new Casting()), form(new Casting()));
    assertNotEquals(form(new Casting()).text(), form(other).text());
  }

  private static KeyForm form(Object key) {
    return KeyForm.of(key).orElseThrow();
  }
}

package io.capstan.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.capstan.spring.SampleKeys.Kind;
import io.capstan.spring.codec.KeyForm;
import io.capstan.spring.codec.KeyText;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URI;
import java.time.DayOfWeek;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.core.OverridingClassLoader;
import org.springframework.util.ReflectionUtils;

/** The properties of the names of cache entries, over generated keys. */
class CacheKeyPropertyTest {
  @ParameterizedTest(name = "seed {0}")
  @ValueSource(ints = {1, 2})
  void unequalKeysDifferAndEqualKeysShareAGroup(int seed) throws Exception {
    List<Kind> all =
        Stream.of(SampleKeys.FIELD_WISE, SampleKeys.NORMALIZED, SampleKeys.GUARDED)
            .flatMap(List::stream)
            .toList();
    List<Object> keys = keys(all, seed);
    List<KeyForm> forms = keys.stream().map(CacheKeyPropertyTest::form).toList();
    for (int i = 0; i < keys.size(); i++) {
      for (int j = 0; j < i; j++) {
        if (keys.get(i).equals(keys.get(j)) && keys.get(j).equals(keys.get(i))) {
          assertEquals(forms.get(i).group(), forms.get(j).group());
        } else {
          assertNotEquals(forms.get(i).exact(), forms.get(j).exact());
        }
      }
    }
  }

  @ParameterizedTest(name = "seed {0}")
  @ValueSource(ints = {1, 2})
  void exactlyTheEqualKeysShareARow(int seed) throws Exception {
    List<Object> keys = keys(SampleKeys.NORMALIZED, seed);
    List<String> rows = keys.stream().map(key -> form(key).text()).toList();
    for (int i = 0; i < keys.size(); i++) {
      for (int j = 0; j < i; j++) {
        String one = rows.get(i);
        String other = rows.get(j);
        assertEquals(keys.get(i).equals(keys.get(j)), one.equals(other), () -> one + " " + other);
      }
    }
  }

  @Test
  void keysThatWorkedInRelease4KeepTheirRows() throws Exception {
    for (Object key : keys(SampleKeys.FIELD_WISE, 1)) {
      assertEquals(KeyText.of(key), form(key).text());
      assertFalse(form(key).lacksPortableHash(), key::toString);
    }
    assertEquals(
        "io.capstan.spring.SampleKeys$Query[java.time.DayOfWeek\"MONDAY\", Integer\"2\", \"a\"]",
        form(new SampleKeys.Query("a", 2, DayOfWeek.MONDAY)).text());
  }

  enum Color {
    RED,
    GREEN
  }

  /** A key whose {@code equals} computes, and whose hash code differs in each class loader. */
  record Paint(Color color, int grams) {
    static Paint of(int grams) {
      return new Paint(Color.RED, grams);
    }

    @Override
    public boolean equals(Object object) {
      return object instanceof Paint other
          && color == other.color
          && grams / 10 == other.grams / 10;
    }

    @Override
    public int hashCode() {
      return Objects.hash(color, grams / 10);
    }
  }

  @Test
  void aReloadedClassHasTheSameGroups() throws Exception {
    var loader =
        new OverridingClassLoader(getClass().getClassLoader()) {
          @Override
          protected boolean isEligibleForOverriding(String name) {
            return name.startsWith(CacheKeyPropertyTest.class.getName());
          }
        };
    Method reloaded = loader.loadClass(Paint.class.getName()).getDeclaredMethod("of", int.class);
    ReflectionUtils.makeAccessible(reloaded);
    assertEquals(form(Paint.of(11)).group(), form(reloaded.invoke(null, 12)).group());
    assertNotEquals(form(Paint.of(11)).group(), form(reloaded.invoke(null, 22)).group());
  }

  @Test
  void aProxyStandsForItsTarget() {
    var entity = new SampleKeys.Entity(1, "ann");
    var proxies = new ProxyFactory(entity);
    proxies.setProxyTargetClass(true);
    assertEquals(form(entity), form(proxies.getProxy()));
  }

  @Test
  void anEntityWithoutAnIdHasNoEntry() {
    assertEquals(Optional.empty(), KeyForm.of(List.of(new SampleKeys.Entity(null, "ann"))));
  }

  @Test
  void urlsOfOneAddressShareAGroup() throws IOException {
    KeyForm byName = form(URI.create("http://localhost/a").toURL());
    KeyForm byAddress = form(URI.create("http://127.0.0.1:80/a").toURL());
    assertEquals(byName.group(), byAddress.group());
    assertNotEquals(byName.exact(), byAddress.exact());
  }

  private static List<Object> keys(List<Kind> kinds, int seed) throws Exception {
    var generator = new SampleKeys(new Random(seed), new Random(-seed));
    List<Object> keys = new ArrayList<>();
    for (int i = 0; i < 25 * kinds.size(); i++) {
      keys.add(generator.next(kinds.get(i % kinds.size())));
    }
    return keys;
  }

  private static KeyForm form(Object key) {
    return KeyForm.of(key).orElseThrow();
  }
}

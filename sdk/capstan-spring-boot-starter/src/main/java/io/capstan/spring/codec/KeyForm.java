package io.capstan.spring.codec;

import io.capstan.spring.codec.EqualsCode.Hash;
import io.capstan.spring.codec.EqualsCode.Kind;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.net.URL;
import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The identity of a cache key in every JVM. For a key whose {@code equals} compares exactly its
 * non-transient fields, {@code text} is its {@link KeyText}.
 *
 * @param text the name of the key's row
 * @param exact a text that only equal keys share
 * @param group a text that all equal keys share; if it equals {@code exact}, the text alone decides
 * @param hashesIdentity whether the key has parts whose hash codes differ between JVMs
 */
public record KeyForm(String text, String exact, String group, boolean hashesIdentity) {
  private static final String ANY_HASH = "any";

  private static final ClassValue<Class<?>> DECLARER_OF_EQUALS =
      new ClassValue<>() {
        @Override
        protected Class<?> computeValue(Class<?> type) {
          return ClassUtils.getMethod(type, "equals", Object.class).getDeclaringClass();
        }
      };

  /**
   * Returns the form of a key, or empty if the key equals no other object, like an entity without
   * an ID, or if it has a {@link KeyText} that omits what it compares. Long texts are replaced by
   * their hashes.
   *
   * @throws IllegalArgumentException if the key has no value that other processes could reproduce
   */
  public static Optional<KeyForm> of(Object key) {
    try {
      KeyForm form = new Walk(0, false, false).form(key);
      return Optional.of(
          new KeyForm(
              KeyText.shortened(form.text),
              KeyText.shortened(form.exact),
              KeyText.shortened(form.group),
              form.hashesIdentity));
    } catch (EqualToNothing e) {
      return Optional.empty();
    } catch (IllegalArgumentException hidden) {
      String unused = KeyText.of(key); // Throws for the keys that release 4 refused too.
      return Optional.empty();
    }
  }

  /** Returns whether the key shares its group with all keys of its class. */
  public boolean lacksPortableHash() {
    return !group.equals(exact) && group.contains("~" + ANY_HASH);
  }

  static Class<?> declarerOfEquals(Object value) {
    return DECLARER_OF_EQUALS.get(value.getClass());
  }

  private static KeyForm simple(String text, boolean hashesIdentity) {
    return new KeyForm(text, text, text, hashesIdentity);
  }

  private static KeyForm join(List<KeyForm> parts, Function<List<String>, String> layout) {
    return new KeyForm(
        layout.apply(parts.stream().map(KeyForm::text).toList()),
        layout.apply(parts.stream().map(KeyForm::exact).toList()),
        layout.apply(parts.stream().map(KeyForm::group).toList()),
        parts.stream().anyMatch(KeyForm::hashesIdentity));
  }

  private KeyForm inGroup(Object name) {
    return new KeyForm(text, exact, "~" + name, hashesIdentity);
  }

  private static List<String> sorted(List<String> texts) {
    return texts.stream().sorted().toList();
  }

  private static final class EqualToNothing extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  /**
   * One level of the traversal of a key.
   *
   * @param whole whether to include all fields, because an enclosing object may compare any of them
   * @param inHelper whether this level is inside a transient field that may be left out
   */
  private record Walk(int depth, boolean whole, boolean inHelper) {
    KeyForm form(@Nullable Object part) {
      if (part == null) {
        return simple("null", false);
      } else if (depth > KeyText.DEPTH_MAX) {
        throw KeyText.unsupported(part);
      }
      Object value = Proxies.target(part);
      String text = JdkKeys.text(value);
      text = text != null ? text : KeyText.ofScalar(value);
      if (text != null) {
        boolean byIdentity = value instanceof Enum || declarerOfEquals(value) == Object.class;
        return simple(text, byIdentity);
      } else if (value instanceof URL url) {
        return simple("URL" + KeyText.quote(url.toString()), false)
            .inGroup(JdkKeys.withoutHost(url));
      }
      Walk inside = new Walk(depth + 1, whole, inHelper);
      KeyForm contents = inside.contents(value);
      return contents != null && isOnlyContents(value) ? contents : inside.object(value, contents);
    }

    private List<KeyForm> forms(Collection<?> values) {
      return values.stream().map(this::form).toList();
    }

    private @Nullable KeyForm contents(Object value) {
      if (value instanceof Set<?> set) {
        return join(forms(set), texts -> "Set" + sorted(texts));
      } else if (value instanceof Map<?, ?> map) {
        return join(forms(map.entrySet()), texts -> "Map" + sorted(texts));
      } else if (value instanceof Map.Entry<?, ?> entry) {
        List<KeyForm> both = forms(Arrays.asList(entry.getKey(), entry.getValue()));
        return join(both, texts -> "(" + String.join("=", texts) + ")");
      } else if (value instanceof Collection<?> list) {
        return join(forms(list), texts -> "List" + texts);
      } else if (value instanceof Optional<?> optional) {
        return join(List.of(form(optional.orElse(null))), texts -> "Optional" + texts);
      }
      return value.getClass().isArray() ? untypedArray(value) : null;
    }

    private KeyForm array(Object array) {
      return join(forms(Arrays.asList(ObjectUtils.toObjectArray(array))), Object::toString);
    }

    /** Distinguishes {@code int[]} from {@code Integer[]}, which have the same text. */
    private KeyForm untypedArray(Object array) {
      KeyForm form = array(array);
      if (!Stream.of(ObjectUtils.toObjectArray(array))
          .allMatch(each -> each != null && ClassUtils.isPrimitiveWrapper(each.getClass()))) {
        return form;
      }
      String type = array instanceof Object[] ? "Object[]" : array.getClass().getSimpleName();
      return new KeyForm(form.text, type + form.exact, form.group, false);
    }

    private KeyForm object(Object value, @Nullable KeyForm contents) {
      if (declarerOfEquals(value) == Object.class
          && !(whole && KeyFields.isOpen(value.getClass()))) {
        throw KeyText.unsupported(value);
      } else if (!KeyFields.isOpen(value.getClass())) {
        return contents == null ? serialized(value) : extendedCollection(value, contents);
      }
      EqualsCode code = EqualsCode.of(value.getClass());
      if (whole || code.kind() == Kind.GENERATED) {
        KeyFields state = KeyFields.of(value).without(field -> isHelper(field, value));
        KeyForm form = layOut(state, fields(state));
        boolean byIdentity = code.hash() == Hash.USELESS || declarerOfEquals(value) == Object.class;
        return new KeyForm(form.text, form.exact, form.group, form.hashesIdentity || byIdentity);
      }
      return compared(KeyFields.simplest(value).orElseThrow(EqualToNothing::new));
    }

    /** Returns whether a transient field holds a cached hash code, a lock, a logger or a cycle. */
    private boolean isHelper(Field field, Object owner) {
      return !inHelper
          && Modifier.isTransient(field.getModifiers())
          && (isHash(field) || !hasForm(field, owner))
          && (declarerOfEquals(owner) == Object.class
              || KeyFields.of(owner).without(field::equals).isEqualTo(owner));
    }

    private boolean hasForm(Field field, Object owner) {
      try {
        new Walk(depth, true, true).field(field, ReflectionUtils.getField(field, owner));
        return true;
      } catch (IllegalArgumentException unsupported) {
        return false;
      }
    }

    private KeyForm compared(KeyFields state) {
      EqualsCode code = EqualsCode.of(state.type());
      Map<Field, KeyForm> fields =
          new Walk(depth, code.kind() == Kind.COMPUTED, inHelper).fields(state);
      KeyForm form = layOut(state, fields);
      if (code.kind() == Kind.COMPUTED) {
        return form.inGroup(portableHash(state, fields, code.hash()));
      } else if (code.kind() == Kind.FIELDS_OF_ANY_CLASS) {
        fields.keySet().removeIf(field -> !state.isSet(field));
        return form.inGroup(sorted(fields.values().stream().map(KeyForm::group).toList()));
      }
      boolean byIdentity = form.hashesIdentity || code.hash() == Hash.USELESS;
      return new KeyForm(form.text, form.exact, form.group, byIdentity);
    }

    private Map<Field, KeyForm> fields(KeyFields state) {
      Map<Field, KeyForm> forms = new LinkedHashMap<>();
      state.values().forEach((field, value) -> forms.put(field, field(field, value)));
      if (forms.values().stream().anyMatch(KeyForm::hashesIdentity) && !state.type().isRecord()) {
        forms.replaceAll((field, form) -> isHash(field) ? form.inGroup(0) : form);
      }
      return forms;
    }

    private KeyForm field(Field field, @Nullable Object value) {
      return value != null && field.getType().isArray() && depth <= KeyText.DEPTH_MAX
          ? new Walk(depth + 1, whole, inHelper).array(value)
          : form(value);
    }

    private KeyForm extendedCollection(Object value, KeyForm contents) {
      KeyFields state = KeyFields.of(value);
      KeyForm own = layOut(state, new Walk(depth, true, inHelper).fields(state));
      KeyForm form = join(List.of(own, contents), texts -> String.join("+", texts));
      return form.inGroup(ownHash(value, form.hashesIdentity));
    }
  }

  /** Returns the hash code without the fields whose hash codes differ between JVMs. */
  private static String portableHash(KeyFields state, Map<Field, KeyForm> fields, Hash kind) {
    Predicate<Field> local = field -> Objects.requireNonNull(fields.get(field)).hashesIdentity;
    OptionalInt hash =
        switch (kind) {
          case VALUES -> state.hash();
          case OBJECTS -> state.without(local.or(KeyForm::isHash)).hash();
          case USELESS -> OptionalInt.empty();
        };
    return hash.isPresent() ? Integer.toString(hash.getAsInt()) : ANY_HASH;
  }

  private static KeyForm serialized(Object value) {
    var form = JdkKeys.serialized(value).orElseThrow(() -> KeyText.unsupported(value));
    return simple(value.getClass().getName() + "#" + form.text(), form.hashesIdentity())
        .inGroup(ownHash(value, form.hashesIdentity()));
  }

  private static Object ownHash(Object value, boolean hashesIdentity) {
    boolean useless = hashesIdentity || EqualsCode.of(value.getClass()).hash() == Hash.USELESS;
    return useless ? ANY_HASH : value.hashCode();
  }

  /** Lists the ordinary fields by position, and then the transient ones that are set by name. */
  private static KeyForm layOut(KeyFields state, Map<Field, KeyForm> fields) {
    List<KeyForm> parts = new ArrayList<>();
    List<KeyForm> named = new ArrayList<>();
    fields.forEach((field, form) -> {
      if (!Modifier.isTransient(field.getModifiers())) {
        parts.add(form);
      } else if (state.isSet(field)) {
        named.add(join(List.of(form), texts -> field.getName() + "=" + texts.get(0)));
      }
    });
    parts.addAll(named);
    return join(parts, texts -> KeyText.nameOf(state.type()) + texts);
  }

  /** Returns whether a field may cache the hash code, which some classes compare as a shortcut. */
  private static boolean isHash(Field field) {
    return field.getType() == int.class
        && field.getName().toLowerCase(Locale.ROOT).matches("_?(cached)?hash(code)?");
  }

  /** Returns false for a collection whose {@code equals} compares more than its elements. */
  private static boolean isOnlyContents(Object value) {
    try {
      return equalsItsContents(value);
    } catch (ClassCastException acceptsOnlyItsClass) {
      return false;
    }
  }

  @SuppressWarnings("UndefinedEquals") // the comparison tests whether it is defined
  private static boolean equalsItsContents(Object value) {
    String declarer = declarerOfEquals(value).getName();
    if (declarer.startsWith("java.") || declarer.startsWith("org.hibernate.")) {
      return true;
    } else if (value instanceof Map<?, ?> map) {
      return value.equals(new HashMap<>(map));
    } else if (value instanceof Map.Entry<?, ?> entry) {
      return value.equals(new AbstractMap.SimpleEntry<>(entry));
    }
    Collection<?> elements = (Collection<?>) value;
    return value.equals(value instanceof Set ? new HashSet<>(elements) : new ArrayList<>(elements));
  }
}

package io.capstan.internal.sdk.json;

import org.jspecify.annotations.Nullable;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.AccessorNamingStrategy;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedField;
import tools.jackson.databind.introspect.AnnotatedMethod;
import tools.jackson.databind.introspect.DefaultAccessorNamingStrategy;

/**
 * Jackson 2's names of bean properties, for Jackson 3, which has no setting for them. Jackson 3
 * itself derives "URL" rather than "url" from {@code getURL}, and skips {@code getxPos}, so it
 * would silently drop those fields of stored rows.
 */
public final class Jackson2Naming extends DefaultAccessorNamingStrategy.Provider {
  public Jackson2Naming() {
    super(new DefaultAccessorNamingStrategy.Provider(), (first, name, offset) -> true);
  }

  @Override
  public AccessorNamingStrategy forPOJO(MapperConfig<?> config, AnnotatedClass type) {
    return new LowercasePrefix(super.forPOJO(config, type));
  }

  @Override
  public AccessorNamingStrategy forBuilder(
      MapperConfig<?> config, AnnotatedClass builder, BeanDescription built) {
    AccessorNamingStrategy standard = super.forBuilder(config, builder, built);
    // A builder must accept the names that were written, and a record's are unchanged.
    return built.isRecordType() ? standard : new LowercasePrefix(standard);
  }

  private static final class LowercasePrefix extends AccessorNamingStrategy {
    private final AccessorNamingStrategy standard;

    LowercasePrefix(AccessorNamingStrategy standard) {
      this.standard = standard;
    }

    @Override
    public @Nullable String findNameForIsGetter(AnnotatedMethod method, String name) {
      return lowercasePrefix(standard.findNameForIsGetter(method, name));
    }

    @Override
    public @Nullable String findNameForRegularGetter(AnnotatedMethod method, String name) {
      return lowercasePrefix(standard.findNameForRegularGetter(method, name));
    }

    @Override
    public @Nullable String findNameForMutator(AnnotatedMethod method, String name) {
      return lowercasePrefix(standard.findNameForMutator(method, name));
    }

    @Override
    public String modifyFieldName(AnnotatedField field, String name) {
      return name;
    }

    private static @Nullable String lowercasePrefix(@Nullable String name) {
      if (name == null) {
        return null;
      }
      char[] letters = name.toCharArray();
      for (int i = 0; i < letters.length && Character.isUpperCase(letters[i]); i++) {
        letters[i] = Character.toLowerCase(letters[i]);
      }
      return new String(letters);
    }
  }
}

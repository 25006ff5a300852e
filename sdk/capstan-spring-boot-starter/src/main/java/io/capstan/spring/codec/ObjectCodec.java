package io.capstan.spring.codec;

import io.capstan.Codec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InvalidObjectException;
import java.io.NotSerializableException;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.io.ObjectStreamException;
import java.io.OutputStream;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.core.ConfigurableObjectInputStream;
import org.springframework.util.ReflectionUtils;

/**
 * Java serialization, extended to records that are not {@link Serializable}. Spring reads caches
 * and sessions without naming a type, so the encoding must carry the types. The JVM's {@code
 * jdk.serialFilter} applies. A value is undecodable if the fields of one of its classes have
 * changed.
 */
public final class ObjectCodec implements Codec<Object> {
  /** The name of the bean, which an application may define itself. */
  public static final String BEAN_NAME = "capstanObjectCodec";

  private final @Nullable ClassLoader classes;
  private final Predicate<ClassChange> allowed;

  public ObjectCodec(@Nullable ClassLoader classes) {
    this(classes, ClassChange::isNone);
  }

  private ObjectCodec(@Nullable ClassLoader classes, Predicate<ClassChange> allowed) {
    this.classes = classes;
    this.allowed = allowed;
  }

  /** Returns a codec for values that, unlike cached ones, cannot be computed again. */
  public ObjectCodec allowingCompatibleChanges() {
    return new ObjectCodec(classes, ClassChange::isCompatible);
  }

  @Override
  public byte[] encode(Object value) {
    var bytes = new ByteArrayOutputStream();
    try (var out = new RecordOutput(bytes)) {
      out.writeObject(value);
    } catch (NotSerializableException e) {
      throw new IllegalArgumentException(
          "cannot store "
              + e.getMessage()
              + "; make it a record or Serializable, or define a Codec<Object> bean named "
              + BEAN_NAME,
          e);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  @Override
  public Object decode(byte[] bytes) {
    try (var in = new DescribedInput(new ByteArrayInputStream(bytes), classes)) {
      Object value = in.readObject();
      for (Class<?> type : in.descriptors.keySet()) {
        ClassChange change = ClassChange.of(type, in.descriptors);
        if (!allowed.test(change)) {
          throw new InvalidObjectException(change.describe());
        }
      }
      return value;
    } catch (IOException | ClassNotFoundException | ClassCastException e) {
      throw new IllegalArgumentException("cannot deserialize the value: " + e, e);
    }
  }

  /** A stream that collects the stored descriptions of its classes. */
  private static final class DescribedInput extends ConfigurableObjectInputStream {
    final Map<Class<?>, ClassChange.Stored> descriptors = new HashMap<>();
    private final ByteArrayInputStream bytes;

    DescribedInput(ByteArrayInputStream bytes, @Nullable ClassLoader classes) throws IOException {
      super(bytes, classes);
      this.bytes = bytes;
    }

    @Override
    protected Class<?> resolveClass(ObjectStreamClass stored)
        throws IOException, ClassNotFoundException {
      Class<?> type = super.resolveClass(stored);
      descriptors.put(type, new ClassChange.Stored(stored, hasSuperclass()));
      return type;
    }

    /** Peeks at the superclass, which follows a class in the stream but is hidden by the JDK. */
    private boolean hasSuperclass() {
      bytes.mark(2);
      boolean isRoot = bytes.read() == TC_ENDBLOCKDATA && bytes.read() == TC_NULL;
      bytes.reset();
      return !isRoot;
    }
  }

  private static final class RecordOutput extends ObjectOutputStream {
    RecordOutput(OutputStream out) throws IOException {
      super(out);
      enableReplaceObject(true);
    }

    @Override
    protected Object replaceObject(Object value) {
      return value instanceof Record && !(value instanceof Serializable)
          ? StoredRecord.of(value)
          : value;
    }
  }

  /**
   * The serialization proxy of a record. Its name and components are part of the stored format.
   *
   * @param signature the types and names of the components, which must match when the record is
   *     read
   */
  private record StoredRecord(Class<?> type, String signature, List<@Nullable Object> values)
      implements Serializable {
    static StoredRecord of(Object value) {
      var fields = new DirectFieldAccessor(value);
      List<@Nullable Object> values = new ArrayList<>();
      for (RecordComponent component : value.getClass().getRecordComponents()) {
        values.add(fields.getPropertyValue(component.getName()));
      }
      // A stream stores an interned string only once.
      return new StoredRecord(value.getClass(), signatureOf(value.getClass()).intern(), values);
    }

    private static String signatureOf(Class<?> type) {
      return Stream.of(type.getRecordComponents())
          .map(each -> each.getGenericType().getTypeName() + " " + each.getName())
          .collect(Collectors.joining(","));
    }

    private Object readResolve() throws ObjectStreamException {
      if (!type.isRecord() || !signature.equals(signatureOf(type))) {
        throw new InvalidObjectException("the components of " + type.getName() + " have changed");
      }
      Class<?>[] parameters =
          Stream.of(type.getRecordComponents())
              .map(RecordComponent::getType)
              .toArray(Class<?>[]::new);
      try {
        return ReflectionUtils.accessibleConstructor(type, parameters)
            .newInstance(values.toArray());
      } catch (ReflectiveOperationException e) {
        throw new IllegalArgumentException("cannot construct " + type.getName(), e);
      }
    }
  }
}

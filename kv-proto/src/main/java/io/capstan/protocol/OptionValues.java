package io.capstan.protocol;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.MessageOrBuilder;
import io.capstan.protocol.KeyspaceOption.Place;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.FeedSettings;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Retention;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Access to the value of a {@link KeyspaceOption} in any message that has its field: a keyspace,
 * its options, its feed settings or a request. Nested messages are not searched.
 *
 * <p>These methods use reflection. Code that enforces an option calls its generated getter.
 */
public final class OptionValues {
  private OptionValues() {}

  /** Returns the option's field in a type of message, or null if that type has none. */
  static @Nullable FieldDescriptor field(KeyspaceOption option, Descriptor type) {
    if (type.equals(FeedSettings.getDescriptor())) {
      return option.place() == Place.FEED
          ? type.findFieldByName(option.field().substring("feed_".length()))
          : null;
    }
    boolean isPin =
        option == KeyspaceOption.PINNED && type.equals(AlterKeyspaceRequest.getDescriptor());
    return type.findFieldByName(isPin ? "pin" : option.field());
  }

  /** Returns true if the field is not 0, or if an alteration explicitly sets it to 0. */
  public static boolean isSet(KeyspaceOption option, MessageOrBuilder message) {
    FieldDescriptor field = field(option, message.getDescriptorForType());
    return field != null && message.hasField(field);
  }

  /** Returns the options that a message sets, in the order of the table. */
  public static List<KeyspaceOption> setIn(MessageOrBuilder message) {
    return KeyspaceOption.where(option -> isSet(option, message));
  }

  /** Returns the value in a message, or 0 if it is not set. */
  public static long get(KeyspaceOption option, MessageOrBuilder message) {
    if (!isSet(option, message)) {
      return 0;
    }
    Object value = message.getField(required(option, message));
    if (value instanceof Number number) {
      return number.longValue();
    }
    if (value instanceof EnumValueDescriptor constant) {
      return constant.getNumber();
    }
    return value.equals(false) ? 0 : 1;
  }

  /** Sets an option of any type but {@link OptionType#RETENTION}. */
  public static void set(KeyspaceOption option, Message.Builder message, long value) {
    FieldDescriptor field = required(option, message);
    Object typed =
        switch (field.getJavaType()) {
          case BOOLEAN -> Boolean.valueOf(value != 0);
          case INT -> Integer.valueOf((int) value);
          case ENUM -> field.getEnumType().findValueByNumberCreatingIfUnknown((int) value);
          default -> Long.valueOf(value);
        };
    message.setField(field, typed);
  }

  /** Clears the option, if the message has its field. */
  public static void clear(KeyspaceOption option, Message.Builder message) {
    if (isSet(option, message)) {
      message.clearField(required(option, message));
    }
  }

  /** Copies every option that {@code from} sets and {@code to} has a field for, and returns it. */
  public static <B extends Message.Builder> B copy(MessageOrBuilder from, B to) {
    for (KeyspaceOption option : setIn(from)) {
      FieldDescriptor target = field(option, to.getDescriptorForType());
      if (target != null) {
        to.setField(target, from.getField(required(option, from)));
      }
    }
    return to;
  }

  private static FieldDescriptor required(KeyspaceOption option, MessageOrBuilder message) {
    return requireNonNull(field(option, message.getDescriptorForType()), option.field());
  }

  /** Returns the value that a keyspace stores, which is 0 for a default. */
  public static long stored(KeyspaceOption option, Keyspace keyspace) {
    return switch (option.place()) {
      case KEYSPACE -> get(option, keyspace);
      case OPTIONS -> get(option, keyspace.getOptions());
      case FEED -> get(option, keyspace.getFeed());
    };
  }

  /** Returns the part of a definition that has the option's field. */
  static Message holder(KeyspaceOption option, KeyspaceDefinition definition) {
    return option.isPermanent() ? definition.permanent() : definition.options();
  }

  /** Returns the value that is in effect, which is the same for a default and its explicit form. */
  public static long effective(KeyspaceOption option, KeyspaceDefinition definition) {
    if (option == KeyspaceOption.PINNED && definition.permanent().hasHistory()) {
      return 1;
    }
    long value = get(option, holder(option, definition));
    // Nodes read a uint32 above 2^31 as negative, and so treat such a min_write as 1.
    boolean isDefault = option == KeyspaceOption.MIN_WRITE ? value <= 0 : value == 0;
    return isDefault ? option.byDefault() : value;
  }

  /** Formats the effective value as the argument of the option's flag. */
  public static String text(KeyspaceOption option, KeyspaceDefinition definition) {
    if (option.type() == OptionType.RETENTION) {
      return definition.permanent().hasHistory()
          ? text(definition.permanent().getHistory())
          : "none";
    }
    return option.type().text(effective(option, definition));
  }

  private static String text(Retention retention) {
    long millis = retention.getMillis();
    if (millis > 0) {
      return millis % 1000 == 0 ? millis / 1000 + "s" : millis + "ms";
    }
    return retention.getRevisions() > 0 ? Long.toString(retention.getRevisions()) : "all";
  }

  /** Returns the arguments of {@code kv keyspace alter} that give an option a formatted value. */
  public static String arguments(KeyspaceOption option, String text) {
    if (option == KeyspaceOption.PINNED) {
      return "--pin";
    }
    if (option.type() == OptionType.SWITCH) {
      return (Boolean.parseBoolean(text) ? "--" : "--no-") + option.flag();
    }
    return "--" + option.flag() + " " + text;
  }

  /** Returns the arguments that give an option the value that it has in a message. */
  public static String arguments(KeyspaceOption option, MessageOrBuilder message) {
    return arguments(option, option.type().text(get(option, message)));
  }

  /** Names options for an error message, as in "conflict journal or size limit". */
  public static String nouns(List<KeyspaceOption> options) {
    return options.stream().map(KeyspaceOption::noun).collect(Collectors.joining(" or "));
  }
}

package io.capstan.client.shell.output;

import io.capstan.util.Quantities;
import java.util.function.ToLongFunction;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Converters for options that have a default unit, and also accept a duration or a size. */
public final class Amounts {
  private Amounts() {}

  /** A converter to seconds, for text such as {@code 90} or {@code 1m30s}. */
  public static final class InSeconds implements ITypeConverter<Integer> {
    @Override
    public Integer convert(String text) {
      return parse(text, "seconds", Amounts::seconds);
    }
  }

  /** A converter to milliseconds, for text such as {@code 1000} or {@code 1s}. */
  public static final class InMillis implements ITypeConverter<Integer> {
    @Override
    public Integer convert(String text) {
      return parse(text, "milliseconds", written -> Quantities.duration(written).toMillis());
    }
  }

  /** A converter to bytes, for text such as {@code 4096} or {@code 4KiB}. */
  public static final class InBytes implements ITypeConverter<Integer> {
    @Override
    public Integer convert(String text) {
      return parse(text, "bytes", Quantities::bytes);
    }
  }

  private static long seconds(String text) {
    long millis = Quantities.duration(text).toMillis();
    if (millis % 1000 != 0) {
      throw new IllegalArgumentException("the precision is one second");
    }
    return millis / 1000;
  }

  private static int parse(String text, String unit, ToLongFunction<String> withUnit) {
    try {
      return text.matches("[+-]?\\p{Nd}+")
          ? Integer.parseInt(text)
          : Math.toIntExact(withUnit.applyAsLong(text));
    } catch (NumberFormatException | ArithmeticException e) {
      throw new TypeConversionException("'%s' is too many %s".formatted(text, unit));
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException(
          "'%s' is not a number of %s: %s".formatted(text, unit, e.getMessage()));
    }
  }
}

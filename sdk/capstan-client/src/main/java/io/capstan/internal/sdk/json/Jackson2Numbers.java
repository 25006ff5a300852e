package io.capstan.internal.sdk.json;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import java.io.IOException;
import java.math.BigDecimal;

/**
 * A parser that yields {@link ExactNumbers}. Unlike a deserializer, it also covers trees, buffered
 * tokens and an application's own mapper.
 */
public final class Jackson2Numbers extends JsonParserDelegate {
  private final ExactNumbers numbers = new ExactNumbers();

  public Jackson2Numbers(JsonParser json) {
    super(json);
  }

  @Override
  public NumberType getNumberType() throws IOException {
    return isDecimal() ? NumberType.BIG_DECIMAL : super.getNumberType();
  }

  @Override
  public NumberTypeFP getNumberTypeFP() throws IOException {
    return isDecimal() ? NumberTypeFP.BIG_DECIMAL : super.getNumberTypeFP();
  }

  @Override
  public Number getNumberValue() throws IOException {
    return isFraction() ? numbers.untyped(getText()) : super.getNumberValue();
  }

  @Override
  public Number getNumberValueExact() throws IOException {
    return getNumberValue();
  }

  @Override
  public Object getNumberValueDeferred() throws IOException {
    return getNumberValue();
  }

  @Override
  public BigDecimal getDecimalValue() throws IOException {
    return numbers.decimal(getText(), super.getDecimalValue());
  }

  private boolean isDecimal() throws IOException {
    return isFraction() && numbers.untyped(getText()) instanceof BigDecimal;
  }

  private boolean isFraction() {
    return hasToken(JsonToken.VALUE_NUMBER_FLOAT);
  }
}

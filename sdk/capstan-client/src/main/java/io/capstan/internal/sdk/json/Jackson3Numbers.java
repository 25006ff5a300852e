package io.capstan.internal.sdk.json;

import java.math.BigDecimal;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.util.JsonParserDelegate;

/** The counterpart of {@link Jackson2Numbers}. */
public final class Jackson3Numbers extends JsonParserDelegate {
  private final ExactNumbers numbers = new ExactNumbers();

  public Jackson3Numbers(JsonParser json) {
    super(json);
  }

  @Override
  public NumberType getNumberType() {
    return isDecimal() ? NumberType.BIG_DECIMAL : super.getNumberType();
  }

  @Override
  public NumberTypeFP getNumberTypeFP() {
    return isDecimal() ? NumberTypeFP.BIG_DECIMAL : super.getNumberTypeFP();
  }

  @Override
  public Number getNumberValue() {
    return isFraction() ? numbers.untyped(getString()) : super.getNumberValue();
  }

  @Override
  public Number getNumberValueExact() {
    return getNumberValue();
  }

  @Override
  public Object getNumberValueDeferred() {
    return getNumberValue();
  }

  @Override
  public BigDecimal getDecimalValue() {
    return numbers.decimal(getString(), super.getDecimalValue());
  }

  private boolean isDecimal() {
    return isFraction() && numbers.untyped(getString()) instanceof BigDecimal;
  }

  private boolean isFraction() {
    return hasToken(JsonToken.VALUE_NUMBER_FLOAT);
  }
}

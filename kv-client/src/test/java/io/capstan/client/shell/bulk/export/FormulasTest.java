package io.capstan.client.shell.bulk.export;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

final class FormulasTest {
  @Test
  void everyKindOfFormulaIsDetectedUntilItIsEscaped() {
    for (String cell :
        List.of(
            "=1+1",
            "+A1",
            "-2+3",
            "@SUM(A1)",
            " =1",
            "\t=1",
            "\r\n=1",
            "\"=1\"",
            "\ufeff=1",
            "\uff1d1")) {
      assertTrue(Formulas.isFormula(cell.getBytes(UTF_8)), cell);
      assertFalse(Formulas.isFormula(Formulas.escape(cell.getBytes(UTF_8))), cell);
    }
  }

  @Test
  void numbersAndTextAreNotFormulas() {
    for (String cell :
        List.of("", "-", "-5", "+1.5e-3", "-1,5%", "1+1", "a=b", "ann@example.com")) {
      assertFalse(Formulas.isFormula(cell.getBytes(UTF_8)), cell);
    }
  }
}

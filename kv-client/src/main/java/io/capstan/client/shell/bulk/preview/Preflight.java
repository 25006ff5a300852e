package io.capstan.client.shell.bulk.preview;

import io.capstan.client.shell.bulk.input.Format;
import io.capstan.client.shell.bulk.input.Position;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.List;

/** The checks that precede the first write. */
public final class Preflight {
  private Preflight() {}

  /**
   * Returns the warnings about a file.
   *
   * @throws CommandFailed if a file in the format json is malformed, or needs other options
   */
  public static List<String> check(
      FileChannel file, Position start, Preview preview, OptionAdvice advice) throws IOException {
    List<String> warnings = new ArrayList<>(preview.warnings());
    if (preview.plan().format() == Format.JSON) {
      warnings.addAll(JsonSurvey.warnings(file, start, preview.plan()));
    } else if (preview.plan().format().isDelimited()) {
      TotalLine.warning(file, start, preview).ifPresent(warnings::add);
    }
    warnings.addAll(advice.warnings(preview));
    return warnings;
  }
}

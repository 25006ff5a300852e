package io.capstan.client.shell.admin.keyspace;

import io.capstan.client.shell.output.Durations;
import io.capstan.limits.Limits;
import io.capstan.v1.Retention;
import java.time.Duration;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** The parser of history retention: a duration, a revision count, or {@code all}. */
final class RetentionText implements ITypeConverter<Retention> {
  @Override
  public Retention convert(String text) {
    if (text.equals("all")) {
      return Retention.getDefaultInstance();
    }
    Retention.Builder retention = Retention.newBuilder();
    if (text.matches("[0-9]{1,18}")) {
      retention.setRevisions(Long.parseLong(text));
    } else {
      retention.setMillis(
          Durations.parse(text, Duration.ofMillis(Limits.TTL_MILLIS_MAX)).toMillis());
    }
    if (retention.getRevisions() == 0 && retention.getMillis() == 0) {
      throw new TypeConversionException(
          "history retention must be positive, for example 10m, 1000 (revisions), or all");
    }
    return retention.build();
  }
}

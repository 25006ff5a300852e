package io.capstan.server.frontend.http;

import io.grpc.netty.shaded.io.netty.handler.codec.DateFormatter;
import io.grpc.netty.shaded.io.netty.util.AsciiString;
import java.time.Instant;
import java.util.Date;

/** The value of the Date header, which is formatted once per second. Thread-safe. */
record HttpDate(long epochSecond, AsciiString text) {
  private static volatile HttpDate latest = new HttpDate(Long.MIN_VALUE, AsciiString.EMPTY_STRING);

  static AsciiString of(Instant time) {
    HttpDate date = latest;
    if (date.epochSecond != time.getEpochSecond()) {
      date =
          new HttpDate(
              time.getEpochSecond(), AsciiString.of(DateFormatter.format(Date.from(time))));
      latest = date;
    }
    return date.text;
  }
}

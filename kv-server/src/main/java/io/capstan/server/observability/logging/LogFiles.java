package io.capstan.server.observability.logging;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy;
import ch.qos.logback.core.util.FileSize;
import io.capstan.server.config.ConfigException;
import io.capstan.server.config.LogConfig;
import java.nio.file.Path;
import java.time.Duration;

/**
 * The rotating files of one log. {@code NAME.log} is the active file, {@code NAME.1.log} is the
 * previous one, and so on up to the configured number.
 */
final class LogFiles {
  private final LoggerContext context;
  private final LogConfig config;
  private final Path directory;
  private final Duration sizeCheckInterval;
  private final String name;

  LogFiles(
      LoggerContext context,
      LogConfig config,
      Path directory,
      Duration sizeCheckInterval,
      String name) {
    this.context = context;
    this.config = config;
    this.directory = directory;
    this.sizeCheckInterval = sizeCheckInterval;
    this.name = name;
  }

  /** Starts the rotating appender, or throws {@link ConfigException} if the file is unwritable. */
  RollingFileAppender<ILoggingEvent> appender() {
    RollingFileAppender<ILoggingEvent> appender = new RollingFileAppender<>();
    appender.setContext(context);
    appender.setName(name);
    appender.setFile(directory.resolve(name + ".log").toString());
    appender.setEncoder(Encoders.of(config.format(), context));
    appender.setTriggeringPolicy(whenFull());
    appender.setRollingPolicy(shift(appender));
    appender.start();
    if (!appender.isStarted()) {
      throw new ConfigException(
          "The log file %s cannot be written. Make it and its directory writable for this user."
              .formatted(appender.getFile()));
    }
    return appender;
  }

  private SizeBasedTriggeringPolicy<ILoggingEvent> whenFull() {
    SizeBasedTriggeringPolicy<ILoggingEvent> policy = new SizeBasedTriggeringPolicy<>();
    policy.setContext(context);
    policy.setMaxFileSize(new FileSize(config.fileBytesMax()));
    policy.setCheckIncrement(new ch.qos.logback.core.util.Duration(sizeCheckInterval.toMillis()));
    policy.start();
    return policy;
  }

  private ShiftedFiles shift(RollingFileAppender<ILoggingEvent> appender) {
    ShiftedFiles policy = new ShiftedFiles(directory.resolve(name + ".log"), config.filesKept());
    policy.setContext(context);
    policy.setParent(appender);
    policy.start();
    return policy;
  }
}

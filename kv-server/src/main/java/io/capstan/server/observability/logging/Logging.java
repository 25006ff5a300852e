package io.capstan.server.observability.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.filter.LevelFilter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.spi.FilterReply;
import io.capstan.server.config.LiveSettings;
import io.capstan.server.config.LogConfig;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Error;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The logging setup of the server process.
 *
 * <p>Capstan's events at or above the configured level, and library events at or above WARN, go to
 * rotating files and to standard error; only the audit log can use standard output. Libraries that
 * use java.util.logging (gRPC) write WARNING and above directly to standard error.
 */
public final class Logging {
  /** The interval between checks of the active log file's size. */
  private static final Duration SIZE_CHECK_INTERVAL = Duration.ofSeconds(1);

  private static final String OWN_LOGGERS = "io.capstan";
  private static final String SLOW_REQUESTS = OWN_LOGGERS + ".slow";
  private static final String HANDOVER = "org.apache.ratis.server.impl.TransferLeadership";

  /**
   * OpenTelemetry's logger, silenced because it repeatedly reports an unreachable collector, which
   * the server logs once. The strong reference keeps java.util.logging from discarding the level.
   */
  private static final java.util.logging.Logger TELEMETRY =
      java.util.logging.Logger.getLogger("io.opentelemetry");

  /** The gRPC logger that warns of every failed name lookup. The server logs a lost peer once. */
  private static final java.util.logging.Logger CHANNELS =
      java.util.logging.Logger.getLogger("io.grpc.internal.ManagedChannelImpl");

  /**
   * The gRPC logger that prints a stack trace whenever a call is canceled with unsent responses,
   * which is normal. The server logs why it cancels calls.
   */
  private static final java.util.logging.Logger STREAMS =
      java.util.logging.Logger.getLogger("io.grpc.netty.shaded.io.grpc.netty.NettyServerHandler");

  private Logging() {}

  /**
   * Configures logging, replacing any previous configuration.
   *
   * @param directory an existing directory for the log files
   * @throws io.capstan.server.config.ConfigException if the log files cannot be written
   */
  public static void configure(LogConfig config, Path directory) {
    SkipDefaultConfiguration.enable();
    LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
    configure(context, config, directory, SIZE_CHECK_INTERVAL);
    context
        .getLogger(Logger.ROOT_LOGGER_NAME)
        .addAppender(
            new StallTolerantAppender(
                console(context, "System.err", Encoders.consoleText(context))));
    java.util.logging.Logger.getLogger("").setLevel(java.util.logging.Level.WARNING);
    TELEMETRY.setLevel(java.util.logging.Level.OFF);
    CHANNELS.setLevel(java.util.logging.Level.SEVERE);
    STREAMS.setFilter(event -> !isStreamClosed(event.getThrown()));
    Audit.startReportingCounts();
  }

  private static boolean isStreamClosed(@Nullable Throwable cause) {
    return cause instanceof Http2Exception http2 && http2.error() == Http2Error.STREAM_CLOSED;
  }

  /** Changes the lowest severity of Capstan's own events that this process logs. */
  public static void setLevel(LogConfig.Level level) {
    setLevel((LoggerContext) LoggerFactory.getILoggerFactory(), level);
  }

  private static void setLevel(LoggerContext context, LogConfig.Level level) {
    context.getLogger(OWN_LOGGERS).setLevel(Level.toLevel(level.name()));
  }

  /** Configures the files, the levels and the audit log, but not standard error. */
  static void configure(
      LoggerContext context, LogConfig config, Path directory, Duration sizeCheckInterval) {
    context.reset();
    var root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    root.setLevel(Level.WARN);
    // Ratis warns if the target of a leadership transfer is also stopping; the server logs that
    // without a stack trace.
    context.getLogger(HANDOVER).setLevel(Level.ERROR);
    setLevel(context, config.level());
    // Overrides explain changes in the log itself, so they appear at every level.
    context.getLogger(LiveSettings.class).setLevel(Level.INFO);
    root.addAppender(
        new StallTolerantAppender(files(context, config, directory, sizeCheckInterval, "capstan")));
    configureAudit(context, config, directory, sizeCheckInterval);
    var slow = context.getLogger(SLOW_REQUESTS);
    slow.setLevel(Level.INFO); // Only log-slow-requests turns this log off.
    slow.setAdditive(false);
    // Waiting for a line would delay other requests, which would then be logged too.
    slow.addAppender(
        new StallTolerantAppender(
            files(context, config, directory, sizeCheckInterval, "slow"), event -> false));
  }

  private static void configureAudit(
      LoggerContext context, LogConfig config, Path directory, Duration sizeCheckInterval) {
    var audit = context.getLogger(Audit.LOGGER);
    audit.setLevel(Level.INFO);
    // Keep entries that unauthenticated callers can trigger out of the main log.
    audit.setAdditive(false);
    if (config.audit() != LogConfig.AuditOutput.STDOUT) {
      // Event loops log refusals and must not hang with the disk. Actions wait for their copy.
      audit.addAppender(
          new StallTolerantAppender(
              files(context, config, directory, sizeCheckInterval, "audit"), event -> true));
      // A copy that rotates separately, so that no number of refusals can displace an action.
      var actions = files(context, config, directory, sizeCheckInterval, "audit-actions");
      actions.addFilter(without(Level.WARN));
      audit.addAppender(actions);
    }
    if (config.audit() != LogConfig.AuditOutput.FILE) {
      auditToStandardOutput(context, config);
    }
  }

  /** Lets a full pipe block actions, but not the event loops that log refusals. */
  private static void auditToStandardOutput(LoggerContext context, LogConfig config) {
    var actions = console(context, "System.out", Encoders.of(config.format(), context));
    actions.addFilter(without(Level.WARN));
    var refusals =
        new StallTolerantAppender(
            console(context, "System.out", Encoders.of(config.format(), context)), event -> true);
    refusals.addFilter(without(Level.INFO));
    context.getLogger(Audit.LOGGER).addAppender(actions);
    context.getLogger(Audit.LOGGER).addAppender(refusals);
  }

  private static LevelFilter without(Level level) {
    LevelFilter filter = new LevelFilter();
    filter.setLevel(level);
    filter.setOnMatch(FilterReply.DENY);
    filter.start();
    return filter;
  }

  private static Appender<ILoggingEvent> files(
      LoggerContext context,
      LogConfig config,
      Path directory,
      Duration sizeCheckInterval,
      String name) {
    return new LogFiles(context, config, directory, sizeCheckInterval, name).appender();
  }

  private static Appender<ILoggingEvent> console(
      LoggerContext context, String target, Encoder<ILoggingEvent> encoder) {
    ConsoleAppender<ILoggingEvent> appender = new ConsoleAppender<>();
    appender.setContext(context);
    appender.setName(target);
    appender.setTarget(target);
    appender.setEncoder(encoder);
    appender.start();
    return appender;
  }
}

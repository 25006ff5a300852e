package io.capstan.server.observability.logging;

import io.capstan.error.CapstanException;
import io.capstan.runtime.Threads;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The audit log of administrative actions (level INFO) and denied requests (level WARN).
 * Thread-safe.
 *
 * <p>Every entry is one line of the form {@code EVENT: WHO from ADDRESS: ACTION}. Operators parse
 * these lines, so their form is a published interface.
 */
public final class Audit {
  static final String LOGGER = "io.capstan.audit";

  private static final Logger LOG = LoggerFactory.getLogger(LOGGER);

  private static final int ACTION_CHARS_MAX = 2_000;

  /** The limit per field of a refusal, so that a long field cannot push out the next one. */
  private static final int FIELD_CHARS_MAX = 600;

  /** Characters that can end a line, drive a terminal, or hide or reorder text. */
  private static final Pattern UNSAFE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}]");

  /** The ends of phrases by which a caller's text could pass for an event or a count. */
  private static final Pattern MARKER =
      Pattern.compile(
          "(?<=allowed|requested|succeeded|failed|unknown|refused):|(?<=minute before)\\)");

  private static final RefusalLimiter USERS = new RefusalLimiter(1_000, LOG::warn);
  // Unauthenticated callers can invent any number of names, so they have a separate limit.
  private static final RefusalLimiter UNAUTHENTICATED = new RefusalLimiter(200, LOG::warn);
  private static final AtomicBoolean REPORTING = new AtomicBoolean();

  private static final Executor WRITER =
      new ThreadPoolExecutor(
          0,
          1,
          1,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          Threads.daemon("capstan-audit-writer"));

  private Audit() {}

  /** Returns the thread for recording actions, which waits for the disk. It exits when idle. */
  public static Executor writer() {
    return WRITER;
  }

  /** An authorized action whose outcome has yet to be recorded. */
  public static final class Action {
    private final String description;

    private Action(String description) {
      this.description = description;
    }

    /** Records the outcome. A null failure means success. */
    public void ended(@Nullable Throwable failure) {
      if (failure == null) {
        LOG.info("succeeded: {}", description);
        return;
      }
      CapstanException cause = CapstanException.from(failure);
      LOG.info(
          "{}: {}: {}: {}",
          cause.failure().definite() ? "failed" : "unknown",
          description,
          cause.failure(),
          field(cause.error().getMessage()));
    }
  }

  /**
   * Records an authorized action before it runs, so that a crash cannot leave it unrecorded.
   *
   * @param address the caller's address, or empty if unknown
   * @param details the action's parameters, or empty; never truncated, which could hide a grant
   */
  public static Action allowed(String who, String address, String action, String details) {
    String description = caller(who, address) + ": " + sanitize(action, ACTION_CHARS_MAX);
    LOG.info("allowed: {}", description);
    if (!details.isEmpty()) {
      description += " (" + sanitize(details, Integer.MAX_VALUE) + ")";
      LOG.info("requested: {}", description);
    }
    return new Action(description);
  }

  /** Records or counts the refusal of an unauthenticated caller; see {@link RefusalLimiter}. */
  public static void refused(String who, String address, String action, String because) {
    UNAUTHENTICATED.record(caller(who, address), field(action) + ": " + field(because));
  }

  /** Records or counts the refusal of an authenticated caller. */
  public static void refusedUser(String who, String address, String action, String because) {
    USERS.record(caller(who, address), field(action) + ": " + field(because));
  }

  /** Starts writing the counts of suppressed refusals every minute and when the process exits. */
  static void startReportingCounts() {
    if (REPORTING.compareAndSet(false, true)) {
      var unused =
          Threads.scheduler("capstan-audit")
              .scheduleWithFixedDelay(Audit::endWindow, 1, 1, TimeUnit.MINUTES);
      Runtime.getRuntime().addShutdownHook(Threads.daemon("capstan-audit-stop", Audit::stop));
    }
  }

  static void endWindow() {
    USERS.endWindow();
    UNAUTHENTICATED.endWindow();
  }

  private static void stop() {
    USERS.stop();
    UNAUTHENTICATED.stop();
  }

  private static String caller(String who, String address) {
    // A certificate's subject must not end the caller early, with an address of its choice.
    return (field(who) + " ").replace(": ", "; ")
        + "from "
        + (address.isEmpty() ? "an unknown address" : field(address));
  }

  private static String field(String text) {
    return sanitize(text, FIELD_CHARS_MAX);
  }

  private static String sanitize(String text, int charsMax) {
    String bounded = text.length() > charsMax ? text.substring(0, charsMax) + "…" : text;
    return MARKER.matcher(UNSAFE.matcher(bounded).replaceAll(" ")).replaceAll(";");
  }
}

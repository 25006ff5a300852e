package io.capstan.server.strong.raft;

import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The purposes for which Capstan uses private members of Ratis (docs/internals/ratis.md). Tests and
 * benchmarks can switch off the speed hooks with the system property {@value #PROPERTY}, whose
 * value is {@code all} or a list such as {@code inline-commit,inline-reply}. Thread-safe.
 */
public enum RatisHook {
  ELECTION_GUARD(Kind.SAFETY),
  TERM_FILE(Kind.SAFETY),
  SEGMENT_SYNC(Kind.SAFETY),
  WRITER_EXIT(Kind.SAFETY),
  VOTE_REQUESTS(Kind.SAFETY),
  CANDIDACY(Kind.SAFETY),
  VOTE_TIMEOUT(Kind.SAFETY),
  LEADERSHIP_CHECK(Kind.SAFETY),
  TRANSFER_CHECK(Kind.SAFETY),
  LOG_CACHE(Kind.MEMORY),
  BACKLOG_EVICTION(Kind.MEMORY),
  EVICTOR_EXIT(Kind.MEMORY),
  INLINE_APPEND(Kind.SPEED),
  INLINE_REPLY(Kind.SPEED),
  INLINE_COMMIT(Kind.SPEED),
  APPLIER_SIGNAL(Kind.SPEED),
  CHECKSUM(Kind.SPEED);

  static final String PROPERTY = "capstan.ratis.hooksOff";
  private static final String ALL = "all";

  private static volatile Set<RatisHook> off = named(System.getProperty(PROPERTY, ""));

  private final Kind kind;

  /** The purpose of a hook. Safety includes liveness. */
  enum Kind {
    SAFETY,
    MEMORY,
    SPEED
  }

  RatisHook(Kind kind) {
    this.kind = kind;
  }

  Kind kind() {
    return kind;
  }

  /** Returns false if the hook must be neither installed nor used. */
  public boolean isOn() {
    return !off.contains(this);
  }

  String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /**
   * Makes the named hooks leave their work to Ratis, and resumes the others. {@code
   * deploy/bench/hooks} calls this by reflection, in nodes that started with all hooks.
   */
  static void switchOff(String names) {
    if (!isValid(names)) {
      throw new IllegalArgumentException(names + " is not among " + labels(named(ALL)));
    }
    off = named(names);
  }

  /** Returns the hooks that are off, as a value of the property, or empty if all are on. */
  public static Optional<String> switchedOff() {
    return Optional.of(off)
        .filter(hooks -> !hooks.isEmpty())
        .map(hooks -> hooks.equals(named(ALL)) ? ALL : labels(hooks));
  }

  /** Returns the error for a property whose value names anything but speed hooks. */
  static Optional<String> propertyError() {
    return Optional.ofNullable(System.getProperty(PROPERTY))
        .filter(names -> !isValid(names))
        .map(names ->
            "The system property %s is '%s'. Remove it, or give %s or some of %s."
                .formatted(PROPERTY, names, ALL, labels(named(ALL))));
  }

  private static boolean isValid(String names) {
    return names.isEmpty() || Stream.of(names.split(",", -1)).noneMatch(n -> named(n).isEmpty());
  }

  private static Set<RatisHook> named(String names) {
    List<String> words = List.of(names.split(",", -1));
    Set<RatisHook> hooks = EnumSet.noneOf(RatisHook.class);
    for (RatisHook hook : values()) {
      if (hook.kind == Kind.SPEED && (words.contains(ALL) || words.contains(hook.label()))) {
        hooks.add(hook);
      }
    }
    return hooks;
  }

  static String labels(Set<RatisHook> hooks) {
    return String.join(",", hooks.stream().map(RatisHook::label).toList());
  }
}

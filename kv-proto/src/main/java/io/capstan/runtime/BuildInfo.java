package io.capstan.runtime;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.Properties;

/**
 * The identity of a build. Release N has the tag {@code v0.N.0}, and its patches {@code v0.N.P}.
 *
 * @param release {@code 4} or {@code 4.1} for a build of such a tag, and otherwise {@code 4-dev}
 * @param version the Maven version, or {@code development} when not run from a jar
 * @param commit the abbreviated commit, with {@code -dirty} if files differed from it, or {@code
 *     unknown}
 */
public record BuildInfo(String release, String version, String commit) {
  /** The release that these sources are, or will become. deploy/release/build reads this line. */
  static final int RELEASE = 5;

  /** Only kv.jar has this resource, so that a new commit changes no jar that others depend on. */
  private static final String REVISION = "/META-INF/capstan/revision.properties";

  private static final BuildInfo CURRENT = load();

  /** Returns the identity of the running code. */
  public static BuildInfo current() {
    return CURRENT;
  }

  private static BuildInfo load() {
    var revision = new Properties();
    try (InputStream in = BuildInfo.class.getResourceAsStream(REVISION)) {
      if (in != null) {
        revision.load(in);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + REVISION + " in kv.jar", e);
    }
    String version = BuildInfo.class.getPackage().getImplementationVersion();
    return new BuildInfo(
        releaseOf(revision.getProperty("tag", "")),
        Objects.requireNonNullElse(version, "development"),
        revision.getProperty("commit", "unknown"));
  }

  static String releaseOf(String tag) {
    if (!tag.matches("v0\\." + RELEASE + "\\.[0-9]+")) {
      return RELEASE + "-dev";
    }
    return tag.endsWith(".0") ? String.valueOf(RELEASE) : tag.substring("v0.".length());
  }

  /** Returns text such as {@code release 4, commit 0123456789ab}. */
  public String describe() {
    return "release " + release + ", commit " + commit;
  }
}

package io.capstan.server.cluster.status;

/** The release version, read from the JAR manifest. */
final class Version {
  static final String NAME = name(Version.class.getPackage().getImplementationVersion());

  private Version() {}

  private static String name(@org.jspecify.annotations.Nullable String written) {
    return written == null ? "development" : written;
  }
}

package shop;

/** The test cluster's seed addresses: CAPSTAN_SEEDS, or the default of {@code kv up}. */
final class Seeds {
  private Seeds() {}

  static String[] get() {
    String named = System.getenv("CAPSTAN_SEEDS");
    return (named == null ? "127.0.0.1:7400" : named).split(",");
  }
}

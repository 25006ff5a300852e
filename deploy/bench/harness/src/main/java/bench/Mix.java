package bench;

/**
 * The percentage of each kind of operation in a case. The remainder are puts of existing keys.
 *
 * @param name the name in results
 * @param inserts puts of new keys, which expire after {@code ttlSeconds}
 */
record Mix(String name, int gets, int scans, int deletes, int inserts, int ttlSeconds) {
  static final String SYNTAX = "100|\\d{1,2}|scan|mixed|transfer|ycsb-[a-f]|ttl[1-9]\\d{0,5}";

  static final Mix IDLE = new Mix("idle", 0, 0, 0, 0, 0);

  enum Operation {
    GET,
    SCAN,
    DELETE,
    INSERT,
    PUT,
    /** An operation that the adapter chooses: one of YCSB, or a transfer. */
    YCSB;

    boolean isRead() {
      return this == GET || this == SCAN;
    }
  }

  /** Parses a text that matches {@link #SYNTAX}. A number is the percentage of gets. */
  static Mix parse(String text) {
    if (text.startsWith("ttl")) {
      return new Mix(text, 0, 0, 0, 100, Integer.parseInt(text.substring(3)));
    }
    if (text.startsWith("ycsb") || text.equals("transfer")) {
      return new Mix(text, 0, 0, 0, 0, 0);
    }
    return switch (text) {
      case "scan" -> new Mix(text, 0, 100, 0, 0, 0);
      case "mixed" -> new Mix(text, 50, 10, 5, 15, 60);
      default -> ofGets(Integer.parseInt(text));
    };
  }

  static Mix ofGets(int percent) {
    String name =
        switch (percent) {
          case 0 -> "put";
          case 100 -> "get";
          default -> percent + "get/" + (100 - percent) + "put";
        };
    return new Mix(name, percent, 0, 0, 0, 0);
  }

  /** Returns true if the adapter chooses the operations, which it also does for transfers. */
  boolean isYcsb() {
    return name.startsWith("ycsb") || name.equals("transfer");
  }

  /** Returns the operation for a uniformly distributed number from 0 to 99. */
  Operation choose(int number) {
    if (isYcsb()) {
      return Operation.YCSB;
    }
    if (number < gets + scans) {
      return number < gets ? Operation.GET : Operation.SCAN;
    }
    int write = number - gets - scans;
    if (write < deletes + inserts) {
      return write < deletes ? Operation.DELETE : Operation.INSERT;
    }
    return Operation.PUT;
  }
}

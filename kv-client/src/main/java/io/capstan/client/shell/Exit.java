package io.capstan.client.shell;

/** The exit codes of {@code kv}. Scripts depend on the numeric values. */
public enum Exit {
  OK(0, "done"),
  NOT_FOUND(1, "no such row"),
  USAGE(2, "invalid command line or request"),
  REFUSED(3, "refused: the request definitely had no effect"),
  UNKNOWN(4, "outcome unknown: a write may have happened"),
  UNAVAILABLE(5, "the cluster or a node is unavailable"),
  OUTPUT_LOST(6, "done, but the output could not be written"),
  /** Returned only by the launcher, never by a running command. */
  NOT_STARTED(7, "Java did not start: nothing was done");

  private final int code;
  private final String meaning;

  Exit(int code, String meaning) {
    this.code = code;
    this.meaning = meaning;
  }

  public int code() {
    return code;
  }

  public String meaning() {
    return meaning;
  }
}

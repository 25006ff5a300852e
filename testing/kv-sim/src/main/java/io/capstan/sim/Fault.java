package io.capstan.sim;

/** The kinds of faults that a plan injects. */
enum Fault {
  CUT("cut"),
  NETWORK("disturbed network"),
  KILL("kill"),
  LOST_DISK("lost disk"),
  FAILING_DISK("failing disk"),
  CLOCK("wrong clock"),
  DRIFT("drifting clock");

  private final String title;

  Fault(String title) {
    this.title = title;
  }

  @Override
  public String toString() {
    return title;
  }
}

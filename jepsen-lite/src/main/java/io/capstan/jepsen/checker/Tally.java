package io.capstan.jepsen.checker;

/** Counts checked items and violations, and keeps the first as an example. Not thread-safe. */
public final class Tally {
  private final String what;
  private int looked;
  private int wrong;
  private String first = "";

  /** Creates a tally for items described by the given plural noun phrase. */
  public Tally(String what) {
    this.what = what;
  }

  /** Records one checked item. {@code example} is reported if the item is the first violation. */
  public void look(boolean isWrong, String example) {
    looked++;
    if (isWrong && wrong++ == 0) {
      first = example;
    }
  }

  /** Returns INVALID if there was a violation, UNKNOWN if nothing was checked, or else VALID. */
  public Verdict verdict() {
    if (looked == 0) {
      return new Verdict(Verdict.Kind.UNKNOWN, "no " + what + " to judge");
    }
    String count = wrong + " of " + looked + " " + what + " are wrong";
    return wrong == 0
        ? new Verdict(Verdict.Kind.VALID, looked + " " + what + " are right")
        : new Verdict(Verdict.Kind.INVALID, count + "; first: " + first);
  }
}

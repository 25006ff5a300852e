package io.capstan.jepsen.checker;

/** Counts checked items and violations, and keeps the first as an example. Not thread-safe. */
public final class Tally {
  private final String itemName;
  private int checked;
  private int violations;
  private String firstViolation = "";

  /** Creates a tally for items described by the given plural noun phrase. */
  public Tally(String itemName) {
    this.itemName = itemName;
  }

  /** Records one checked item. {@code example} is reported if the item is the first violation. */
  public void record(boolean isViolation, String example) {
    checked++;
    if (isViolation && violations++ == 0) {
      firstViolation = example;
    }
  }

  /** Returns INVALID if there was a violation, UNKNOWN if nothing was checked, or else VALID. */
  public Verdict verdict() {
    if (checked == 0) {
      return new Verdict(Verdict.Kind.UNKNOWN, "no " + itemName + " to judge");
    }
    String count = violations + " of " + checked + " " + itemName + " are wrong";
    return violations == 0
        ? new Verdict(Verdict.Kind.VALID, checked + " " + itemName + " are right")
        : new Verdict(Verdict.Kind.INVALID, count + "; first: " + firstViolation);
  }
}

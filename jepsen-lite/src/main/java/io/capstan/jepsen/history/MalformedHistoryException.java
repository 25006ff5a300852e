package io.capstan.jepsen.history;

/** Thrown if a history has a syntax error or contradictory events. */
public final class MalformedHistoryException extends IllegalArgumentException {
  private final Position position;
  private final String problem;

  public MalformedHistoryException(Position position, String problem) {
    super(position + ": " + problem);
    this.position = position;
    this.problem = problem;
  }

  public Position position() {
    return position;
  }

  /** Returns the error message without the position. */
  public String problem() {
    return problem;
  }
}

package io.capstan.jepsen.checker.transaction;

/**
 * The type of the objects that transactions access.
 *
 * @param lists true for append-only lists, and false for registers
 * @param initial the initial value of registers. Unless it is {@code nil}, reads of nil are
 *     ignored, as in Knossos
 */
public record DataModel(boolean lists, String initial) {
  public static final DataModel LISTS = new DataModel(true, "nil");

  public static DataModel registers(String initial) {
    return new DataModel(false, initial);
  }
}

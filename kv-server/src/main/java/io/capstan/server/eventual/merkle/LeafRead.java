package io.capstan.server.eventual.merkle;

/** An optimistic read of a key's leaf, which the reader validates after it has read the row. */
public final class LeafRead {
  private final LiveTree source;
  private final WriteMarks marks;
  private final int subrange;
  private final long mark;
  private final Leaf leaf;

  LeafRead(LiveTree source, WriteMarks marks, int subrange, int bitsMax) {
    this.source = source;
    this.marks = marks;
    this.subrange = subrange;
    this.mark = marks.get(subrange);
    this.leaf = source.tree.leaf(subrange, bitsMax);
  }

  public Leaf leaf() {
    return leaf;
  }

  /** Returns true if the leaf covers the row that the key has had ever since the leaf was read. */
  public boolean isValid() {
    return WriteMarks.isIdle(mark) && marks.get(subrange) == mark && !source.isDiscarded();
  }
}

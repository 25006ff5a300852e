package io.capstan.sim;

/** The server's fault-handling mechanisms, whose coverage the simulator tracks. */
enum Mechanism {
  HINT_KEPT("hint kept"),
  HINT_DELIVERED("hint delivered"),
  READ_REPAIR("read repair"),
  READ_CONFIRMED("read confirmed by a leaf"),
  STAMP_FOUND("row found in the stamp table"),
  COMPARISON("comparison finds a difference"),
  REBUILD("lost disk rebuilt"),
  REOPENED("disk opened again after it failed"),
  WRITE_RETRIED("write sent again"),
  READ_HEDGED("slow read asks more replicas"),
  FLOOR("read refused for its session"),
  CLOCK_GUARD("request refused for a clock"),
  SLICE_MOVED("slice moved"),
  SLICE_INGESTED("slice copied from a checkpoint"),
  PURGE_ROUND("purge round begun");

  private final String title;

  Mechanism(String title) {
    this.title = title;
  }

  @Override
  public String toString() {
    return title;
  }
}

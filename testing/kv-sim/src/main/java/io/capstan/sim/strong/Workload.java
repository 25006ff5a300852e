package io.capstan.sim.strong;

import java.util.EnumSet;
import java.util.List;

/** The kinds of calls that clients make. */
enum Workload {
  PUT,
  COMPARE_AND_SET,
  INCREMENT,
  BATCH,
  DELETE_RANGE,
  STRONG_GET,
  STRONG_MULTI_GET,
  STRONG_SCAN,
  HELD_SNAPSHOT,
  SESSION_READ,
  EVENTUAL_READ,
  READ_MODIFY_WRITE,
  TRANSFER,
  RANGE_TRANSACTION,
  MIXED_TRANSACTION,
  READ_ONLY_TRANSACTION,
  TOUCH,
  PAYMENT,
  PARALLEL_PUTS,
  PARALLEL_SESSION_GETS,
  STRONG_QUERY,
  WHOLE_QUERY,
  HELD_QUERY,
  SESSION_QUERY,
  QUERY_AFTER_TRANSACTION,
  BOUNDED_QUERY,
  EVENTUAL_QUERY;

  static final List<Workload> OF_ROWS = List.copyOf(EnumSet.range(PUT, PARALLEL_SESSION_GETS));
  static final List<Workload> QUERIES = List.copyOf(EnumSet.range(STRONG_QUERY, EVENTUAL_QUERY));
}

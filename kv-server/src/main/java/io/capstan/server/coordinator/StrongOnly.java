package io.capstan.server.coordinator;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Operation;
import io.capstan.v1.Operation.KindCase;
import java.util.Map;

/** The errors for operations that need a total order of writes, which EVENTUAL keyspaces lack. */
final class StrongOnly {
  private static final Map<KindCase, String> ADVICE =
      Map.of(
          KindCase.COMPARE_AND_SET,
          "a compare-and-set needs a STRONG keyspace; use a put instead (the last write wins)",
          KindCase.INCREMENT,
          "an increment needs a STRONG keyspace; put one row per writer and sum them instead",
          KindCase.TOUCH,
          "touch needs a STRONG keyspace; put the value again with the new time to live instead",
          KindCase.GET_AND_SET,
          "a get-and-set needs a STRONG keyspace; get the row and then write it instead (this is not atomic)",
          KindCase.BATCH_WRITE,
          "an atomic batch needs a STRONG keyspace; write the rows one by one instead",
          KindCase.DELETE_RANGE,
          "a range delete needs a STRONG keyspace; scan the range and delete the rows one by one instead");

  private static final Map<KindCase, String> ADVICE_WITH_SIBLINGS =
      Map.of(
          KindCase.COMPARE_AND_SET,
          "a compare-and-set needs a STRONG keyspace; update the siblings instead: a put replaces only those that its writer has seen",
          KindCase.INCREMENT,
          "an increment needs a STRONG keyspace; use a CRDT counter instead");

  private StrongOnly() {}

  static CapstanException refusal(Keyspace keyspace, Operation operation) {
    KindCase kind = operation.getKindCase();
    String advice = ADVICE.getOrDefault(kind, "the operation needs a STRONG keyspace");
    return CapstanException.of(
        Failure.OPERATION_UNSUPPORTED,
        "keyspace '%s' is EVENTUAL: %s"
            .formatted(
                keyspace.getName(),
                keyspace.getSiblings() ? ADVICE_WITH_SIBLINGS.getOrDefault(kind, advice) : advice));
  }
}

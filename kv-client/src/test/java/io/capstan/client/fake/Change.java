package io.capstan.client.fake;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.v1.Keyspace;
import io.grpc.Status;
import java.util.function.Supplier;

/** A fake node's scripted handling of one keyspace change. An exception becomes the response. */
public interface Change {
  Keyspace carryOut(Supplier<Keyspace> change);

  static Change refuse(Failure failure) {
    return change -> {
      throw GrpcErrors.toStatus(CapstanException.of(failure, "as scripted").error());
    };
  }

  /** Applies the change, then fails the call before responding. */
  static Change carryOutThenBreak() {
    return change -> {
      Keyspace unused = change.get();
      throw Status.UNAVAILABLE.withDescription("as scripted").asRuntimeException();
    };
  }
}

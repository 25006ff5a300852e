package io.capstan.server.coordinator.request;

import io.capstan.v1.Error;
import io.capstan.v1.GetResult;
import io.capstan.v1.OutcomeHeader;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response to packed gets, which are plain gets that share one header.
 *
 * @param header the session token and receipt that all results share
 * @param results the result of each key by position. A key whose result is null or beyond the end
 *     was deferred: the caller must execute it as a single get
 * @param error the error of all gets, or null
 */
public record PackedGetsResponse(
    OutcomeHeader header, List<@Nullable GetResult> results, @Nullable Error error) {
  /** The approximate size limit of the results. Further keys are deferred. */
  public static final int BYTES_MAX = 256 << 10;

  public static final PackedGetsResponse ALL_DEFERRED =
      of(OutcomeHeader.getDefaultInstance(), List.of());

  public static PackedGetsResponse of(OutcomeHeader header, List<@Nullable GetResult> results) {
    return new PackedGetsResponse(header, results, null);
  }

  public static PackedGetsResponse refused(Error error) {
    return new PackedGetsResponse(OutcomeHeader.getDefaultInstance(), List.of(), error);
  }

  /** Returns the result of the key at a position, or null if there is none. */
  public @Nullable GetResult result(int position) {
    return position < results.size() ? results.get(position) : null;
  }
}

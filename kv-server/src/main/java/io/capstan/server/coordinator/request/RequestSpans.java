package io.capstan.server.coordinator.request;

import io.capstan.error.Failure;
import io.capstan.protocol.SnapshotRequests;
import io.capstan.server.observability.tracing.Span;
import io.capstan.server.observability.tracing.Tracing;
import io.capstan.v1.Level;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Quorum;
import java.util.Locale;

/** Helpers for a request's server span, following OpenTelemetry's conventions for databases. */
public final class RequestSpans {
  /** The attribute for the request's shard, or its slice in an EVENTUAL keyspace. */
  public static final String SHARD = "capstan.shard";

  private RequestSpans() {}

  /** Starts a server span if the request is traced, and returns the request with that span. */
  public static OperationRequest begin(OperationRequest request, Tracing tracing) {
    OperationHeader header = request.header();
    Span sender = tracing.sender(header.getTraceparent());
    if (!sender.isTraced()) {
      return request;
    }
    String verb = word(SnapshotRequests.reportedKind(request.operation()));
    Span span =
        sender
            .begin(Span.Kind.SERVER, verb, header.getKeyspace())
            .note("db.system.name", "capstan")
            .note("db.operation.name", verb)
            .note("db.collection.name", header.getKeyspace());
    if (header.getLevel() != Level.LEVEL_UNSPECIFIED) {
      span.note("capstan.level.asked", word(header.getLevel()));
    }
    if (header.getQuorum() != Quorum.QUORUM_UNSPECIFIED) {
      span.note("capstan.quorum.asked", word(header.getQuorum()));
    }
    return request.with(span);
  }

  public static void noteLevel(Span span, Level given) {
    if (span.isTraced()) {
      span.note("capstan.level.given", word(given));
    }
  }

  public static void noteQuorum(Span span, int slice, int needed) {
    span.note(SHARD, slice).note("capstan.replicas.needed", needed);
  }

  public static void end(Span span, OperationResponse response) {
    if (span.isTraced()) {
      span.end(
          response.outcome().hasError()
              ? Failure.of(response.outcome().getError().getCode()).name()
              : "");
    }
  }

  /** Returns the user-facing name of a constant, such as "session" for {@code LEVEL_SESSION}. */
  private static String word(Enum<?> constant) {
    return constant.name().replaceFirst("^(LEVEL|QUORUM)_", "").toLowerCase(Locale.ROOT);
  }
}

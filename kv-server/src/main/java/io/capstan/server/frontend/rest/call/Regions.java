package io.capstan.server.frontend.rest.call;

import io.capstan.error.CapstanException;
import io.capstan.protocol.Feature;
import io.capstan.protocol.RegionalQuorums;
import io.capstan.server.frontend.http.WebRequest;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Quorum;

/** The region that an HTTP request names. */
final class Regions {
  private Regions() {}

  /**
   * Returns the region for the request's operations, or an empty string. Throws for an unknown one.
   */
  static String of(Backend backend, WebRequest request, Query query) {
    String name =
        query.has("region")
            ? query.text("region")
            : Call.onlyHeader(request, "Capstan-Region").orElse("");
    if (name.isEmpty()) {
      return name;
    }
    ClusterState state = backend.state();
    CapstanException misspelling = RegionalQuorums.misspelling(name, state.nodes());
    if (misspelling != null) {
      throw misspelling;
    }
    return state.hasRegions() ? name : "";
  }

  /** Throws if the request could be forwarded to a node that would read its quorum as MAJORITY. */
  static void requireSupport(Backend backend, Quorum quorum) {
    if (RegionalQuorums.isRegional(quorum)) {
      backend.state().require(Feature.REGIONS);
    }
  }
}

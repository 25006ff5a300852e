package io.capstan.server.frontend.rest.call;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.server.metadata.ClusterState;
import io.capstan.session.ClusterIncarnation;
import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * The text form of a keyspace incarnation. It includes the cluster's incarnation, because a
 * recreated cluster numbers its keyspaces from the start again.
 */
public final class Incarnations {
  public static final String HEADER = "Capstan-Incarnation";

  private static final Pattern TEXT = Pattern.compile("[0-9a-f]{16}-(?!0{8})[0-9a-f]{8}");

  private Incarnations() {}

  static String format(ClusterState state, int keyspace) {
    HexFormat hex = HexFormat.of();
    return hex.toHexDigits(state.incarnation()) + "-" + hex.toHexDigits(keyspace);
  }

  /** Returns the keyspace's incarnation, or throws KEYSPACE_GONE if it is another cluster's. */
  public static int parse(ClusterState state, String name, String text) {
    if (!TEXT.matcher(text).matches()) {
      throw Scalars.invalid(name, text, "send " + HEADER + " exactly as it was received");
    }
    if (ClusterIncarnation.differ(
        state.incarnation(), HexFormat.fromHexDigitsToLong(text, 0, 16))) {
      throw CapstanException.of(
          Failure.KEYSPACE_GONE,
          "the keyspace belonged to another cluster, or the cluster was recreated; read its rows again");
    }
    state.require(Feature.HTTP_CLIENT_LIBRARIES);
    return HexFormat.fromHexDigits(text, 17, text.length());
  }

  /** Returns the incarnation that this node knows, or 0 if it knows no such keyspace. */
  static int current(ClusterState state, String keyspace) {
    return state.hasKeyspace(keyspace) ? state.keyspace(keyspace, 0).getIncarnation() : 0;
  }
}

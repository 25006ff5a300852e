package io.capstan.server.frontend.rest.call;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.server.metadata.ClusterState;
import io.capstan.session.SessionToken;
import java.util.List;
import java.util.stream.Stream;

/** A comma-separated list of session tokens, as a client holds after concurrent requests. */
final class SessionTokens {
  /** The token of a new session in the Java client, which belongs to no cluster yet. */
  private static final ByteString UNBOUND = ByteString.copyFrom(SessionToken.empty(0).toBytes());

  private SessionTokens() {}

  /** Returns one token that covers the list. A single token is validated only where it is used. */
  static ByteString ofHeader(Backend backend, String list) {
    List<ByteString> tokens = decode(list);
    return switch (tokens.size()) {
      case 0 -> ByteString.EMPTY;
      case 1 -> tokens.get(0);
      default -> ByteString.copyFrom(merge(backend.state(), tokens).toBytes());
    };
  }

  static List<ByteString> decode(String list) {
    return Stream.of(list.split(",", -1))
        .map(text -> Scalars.decodeBase64(text.strip()).orElseThrow(SessionTokens::malformed))
        .filter(token -> !token.isEmpty() && !token.equals(UNBOUND))
        .toList();
  }

  /** Merges tokens, or throws if any is corrupt or belongs to another cluster. */
  static SessionToken merge(ClusterState state, List<ByteString> tokens) {
    state.require(Feature.HTTP_CLIENT_LIBRARIES);
    return tokens.stream()
        .map(state::session)
        .reduce(state.newSession(), SessionToken::mergeByKeyspace);
  }

  private static CapstanException malformed() {
    return CapstanException.of(
        Failure.TOKEN_MALFORMED,
        "send Capstan-Session exactly as it was received, with commas between several tokens");
  }
}

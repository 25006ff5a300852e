package io.capstan.server.frontend.grpc;

import static java.util.stream.Collectors.joining;

import com.google.protobuf.Message;
import io.capstan.log.v1.UserRecord;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Grant;
import io.capstan.v1.ReplaceKeyspacesRequest;
import io.capstan.v1.RotateTokenRequest;
import io.capstan.v1.SetUserRequest;
import io.capstan.v1.TokenHash;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Descriptions of administrative requests for the audit log. They never contain tokens or their
 * hashes.
 */
final class AuditDetails {
  /** Longer than any valid name. Requests are described before they are validated. */
  private static final int VALUE_CHARS_MAX = 256;

  private AuditDetails() {}

  /**
   * Lists the fields that are set in a request without secrets, except {@code name}, which the
   * action states.
   */
  static String fields(Message request) {
    return request.getAllFields().entrySet().stream()
        .filter(field -> !field.getKey().getName().equals("name"))
        .map(field -> field.getKey().getName() + "=" + value(field.getValue()))
        .collect(joining(", "));
  }

  static String replaceKeyspaces(ReplaceKeyspacesRequest request) {
    return request.getReplacementsList().stream()
        .map(each -> value(each.getName()) + ": " + fields(each))
        .collect(joining("; "));
  }

  static String setUser(SetUserRequest request, ClusterState state) {
    List<String> parts = new ArrayList<>();
    if (request.hasGrants()) {
      parts.add("grants: " + grants(request.getGrants().getGrantsList()));
    }
    if (request.getNewToken()) {
      parts.add(newToken(request.getTokenTtlMillis(), 0));
    } else if (request.hasRestoredToken()) {
      parts.add(restoredToken(request.getRestoredToken()));
    }
    parts.add(existingGrants(request.getName(), state));
    return String.join("; ", parts);
  }

  static String rotateToken(RotateTokenRequest request, ClusterState state) {
    return newToken(request.getTokenTtlMillis(), request.getOverlapMillis())
        + "; "
        + existingGrants(request.getName(), state);
  }

  static String existingGrants(String name, ClusterState state) {
    return state
        .user(name)
        .map(user -> "had: " + grants(user.getUser().getGrantsList()))
        .orElse("had: no account");
  }

  /**
   * Lists the grants that dropping a keyspace revokes, or returns an empty string if there are
   * none.
   */
  static String dropKeyspace(String keyspace, ClusterState state) {
    List<String> revoked = new ArrayList<>();
    for (UserRecord user : state.metadata().getUsersList()) {
      user.getUser().getGrantsList().stream()
          .filter(grant -> !keyspace.isEmpty() && grant.getKeyspace().equals(keyspace))
          .forEach(grant -> revoked.add(role(grant) + " from " + user.getUser().getName()));
    }
    return revoked.isEmpty() ? "" : "revokes: " + String.join(", ", revoked);
  }

  private static String newToken(long ttlMillis, long overlapMillis) {
    return "new token: %s, %s"
        .formatted(
            ttlMillis == 0 ? "no expiry" : "expires in " + duration(ttlMillis),
            overlapMillis == 0 ? "no overlap" : "overlap " + duration(overlapMillis));
  }

  private static String restoredToken(TokenHash token) {
    return "restored token: "
        + expiry(token)
        + token.getPreviousList().stream()
            .map(previous -> ", previous token: " + expiry(previous))
            .collect(joining());
  }

  private static String expiry(TokenHash token) {
    return token.getExpiresMillis() == 0
        ? "no expiry"
        : "expires at " + Instant.ofEpochMilli(token.getExpiresMillis());
  }

  private static String duration(long millis) {
    return Duration.ofMillis(millis).toString().substring("PT".length()).toLowerCase(Locale.ROOT);
  }

  private static String grants(List<Grant> grants) {
    return grants.isEmpty()
        ? "none"
        : grants.stream().map(AuditDetails::grant).distinct().collect(joining(", "));
  }

  private static String grant(Grant grant) {
    return role(grant)
        + " on "
        + (grant.getKeyspace().isEmpty() ? "*" : value(grant.getKeyspace()));
  }

  private static String role(Grant grant) {
    return grant.getRole().name().replace("ROLE_", "").toLowerCase(Locale.ROOT);
  }

  static String value(Object value) {
    if (value instanceof Message message) {
      return "{" + fields(message) + "}";
    }
    if (value instanceof List<?> list) {
      return list.stream().map(AuditDetails::value).collect(joining(", ", "[", "]"));
    }
    String text = value.toString();
    return text.length() > VALUE_CHARS_MAX ? text.substring(0, VALUE_CHARS_MAX) + "…" : text;
  }
}

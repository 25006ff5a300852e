package io.capstan.server.security;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.UserRecord;
import io.capstan.server.logging.Audit;
import io.capstan.server.membership.ClusterState;
import io.capstan.server.security.Caller.Proof;
import io.capstan.v1.Role;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/** Authentication and authorization of callers against the cluster's users. Thread-safe. */
public final class Access {
  /** The common name of the superuser certificate, which is needed to create the first user. */
  public static final String ADMIN = "admin";

  private final Supplier<ClusterState> cluster;
  private final InstantSource clock;
  private final LongAdder refusals = new LongAdder();

  public Access(Supplier<ClusterState> cluster, InstantSource clock) {
    this.cluster = cluster;
    this.clock = clock;
  }

  /** Returns a token's owner. Throws UNAUTHENTICATED if the token is unknown or has expired. */
  Caller holder(String token, String address) {
    Optional<UserRecord> user = Tokens.name(token).flatMap(cluster.get()::user);
    ByteString hash =
        user.map(found -> Tokens.hash(found.getSalt(), token)).orElse(ByteString.EMPTY);
    Caller caller = new Caller(Tokens.name(token).orElse(""), Proof.TOKEN, hash, address);
    checkToken(user, caller);
    return caller;
  }

  private void checkToken(Optional<UserRecord> user, Caller caller) {
    boolean valid =
        user.filter(found -> found.getUser().getHasToken())
            .filter(found -> Tokens.areEqual(found.getTokenHash(), caller.tokenHash()))
            .isPresent();
    if (!valid) {
      throw CapstanException.of(
          Failure.UNAUTHENTICATED, "unknown token; it may have been replaced");
    }
    long expires = user.get().getUser().getTokenExpiresMillis();
    if (expires != 0 && clock.millis() >= expires) {
      throw CapstanException.of(
          Failure.UNAUTHENTICATED,
          "the token of user '%s' has expired; an administrator can make a new one"
              .formatted(caller.name()));
    }
  }

  /** Throws UNAUTHENTICATED or PERMISSION_DENIED unless the caller currently has the permission. */
  public void check(Caller caller, Need need) {
    try {
      checkNow(caller, need);
    } catch (CapstanException refusal) {
      String action = need.action().isEmpty() ? need.describe() : need.action();
      noteRefusal(caller, action, refusal);
      throw refusal;
    }
    if (!need.action().isEmpty()) {
      Audit.allowed(caller.describe(), caller.address(), need.action());
    }
  }

  /** Counts a denied call and writes it to the audit log. */
  void noteRefusal(Caller caller, String action, CapstanException why) {
    refusals.increment();
    Audit.refused(caller.describe(), caller.address(), action, String.valueOf(why.getMessage()));
  }

  public long refusals() {
    return refusals.sum();
  }

  private void checkNow(Caller caller, Need need) {
    boolean nodeNeedsNoRole = caller.proof() == Proof.NODE && need.role() == Role.ROLE_UNSPECIFIED;
    if (caller.proof() == Proof.NOT_NEEDED
        || nodeNeedsNoRole
        || (caller.proof() == Proof.CERTIFICATE && caller.name().equals(ADMIN))) {
      return;
    }
    if (caller.proof() == Proof.NONE) {
      throw CapstanException.of(
          Failure.UNAUTHENTICATED,
          "this cluster requires authentication; send a certificate or a token");
    }
    Optional<UserRecord> user = cluster.get().user(caller.name());
    if (caller.proof() == Proof.TOKEN) {
      checkToken(user, caller);
    }
    if (user.filter(found -> has(found, need)).isEmpty()) {
      throw CapstanException.of(
          Failure.PERMISSION_DENIED,
          "user '%s' needs %s".formatted(caller.name(), need.describe()));
    }
  }

  private static boolean has(UserRecord user, Need need) {
    return need.role() == Role.ROLE_UNSPECIFIED
        || user.getUser().getGrantsList().stream()
            .anyMatch(
                grant ->
                    includes(grant.getRole(), need.role())
                        && (grant.getKeyspace().isEmpty()
                            || grant.getKeyspace().equals(need.keyspace())));
  }

  private static boolean includes(Role granted, Role needed) {
    return switch (granted) {
      case ROLE_ADMIN -> true;
      case ROLE_WRITE -> needed == Role.ROLE_WRITE || needed == Role.ROLE_READ;
      case ROLE_READ, ROLE_BACKUP -> needed == granted;
      case ROLE_UNSPECIFIED, UNRECOGNIZED -> false;
    };
  }

  /** Returns whether the caller is a user who may only back up. */
  public boolean onlyBacksUp(Caller caller) {
    return cluster
        .get()
        .user(caller.name())
        .map(user -> user.getUser().getGrantsList())
        .filter(
            grants ->
                !grants.isEmpty()
                    && grants.stream().allMatch(grant -> grant.getRole() == Role.ROLE_BACKUP))
        .isPresent();
  }
}

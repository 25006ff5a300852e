package io.capstan.server.security;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.UserRecord;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.observability.logging.Audit;
import io.capstan.server.security.Caller.Proof;
import io.capstan.v1.Role;
import io.capstan.v1.TokenHash;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/** Authentication and authorization of callers against the cluster's users. Thread-safe. */
public final class Access {
  /** The common name of the superuser certificate, which is needed to create the first user. */
  public static final String ADMIN = "admin";

  private final Supplier<ClusterState> cluster;
  private final InstantSource clock;
  private final AuditQueue audited;
  private final LongAdder refusals = new LongAdder();

  /** Creates an instance that writes the audit log on the calling thread. */
  public Access(Supplier<ClusterState> cluster, InstantSource clock) {
    this(cluster, clock, Runnable::run);
  }

  /** Creates an instance that blocks only {@code auditWriter} while the audit log's disk hangs. */
  public Access(Supplier<ClusterState> cluster, InstantSource clock, Executor auditWriter) {
    this.audited = new AuditQueue(auditWriter);
    this.cluster = cluster;
    this.clock = clock;
  }

  /** Returns a token's owner. Throws UNAUTHENTICATED if the token is unknown or has expired. */
  Caller holder(String token, String address) {
    Optional<String> name = Tokens.name(token);
    Optional<UserRecord> user = name.flatMap(cluster.get()::user);
    ByteString hash =
        user.flatMap(found -> Tokens.matchingHash(found, token)).orElse(ByteString.EMPTY);
    Caller caller = new Caller(name.orElse(""), Proof.TOKEN, hash, address);
    checkToken(user, caller);
    return caller;
  }

  private void checkToken(Optional<UserRecord> user, Caller caller) {
    UserRecord record = user.orElse(UserRecord.getDefaultInstance());
    if (record.getUser().getHasToken()
        && Tokens.areEqual(record.getTokenHash(), caller.tokenHash())) {
      long expires = record.getUser().getTokenExpiresMillis();
      if (expires != 0 && clock.millis() >= expires) {
        throw CapstanException.of(
            Failure.UNAUTHENTICATED,
            "the token of user '%s' has expired; an administrator can make a new one"
                .formatted(caller.name()));
      }
    } else {
      checkPreviousToken(record, caller);
    }
  }

  private void checkPreviousToken(UserRecord user, Caller caller) {
    for (TokenHash previous : user.getPreviousTokensList()) {
      if (Tokens.areEqual(previous.getSha256(), caller.tokenHash())) {
        if (clock.millis() < previous.getExpiresMillis()) {
          return;
        }
        throw CapstanException.of(
            Failure.UNAUTHENTICATED,
            "this token of user '%s' was replaced and expired at %s; use the new token"
                .formatted(caller.name(), Instant.ofEpochMilli(previous.getExpiresMillis())));
      }
    }
    throw CapstanException.of(Failure.UNAUTHENTICATED, "unknown token; it may have been replaced");
  }

  /** Throws UNAUTHENTICATED or PERMISSION_DENIED unless the caller currently has the permission. */
  public void check(Caller caller, Need need) {
    try {
      checkNow(caller, need);
    } catch (CapstanException refusal) {
      String action = need.action().isEmpty() ? need.describe() : need.action();
      String details = need.details().isEmpty() ? "" : " (" + need.details() + ")";
      noteRefusal(caller, action, refusal.getMessage() + details);
      throw refusal;
    }
  }

  /** Returns whether {@link #check} would pass, without counting or auditing a refusal. */
  public boolean permits(Caller caller, Need need) {
    try {
      checkNow(caller, need);
      return true;
    } catch (CapstanException refusal) {
      return false;
    }
  }

  /**
   * Runs the work if {@link #check} permits it. If the requirement names an action, the audit log
   * records the action before the work starts, and its outcome before the returned stage completes.
   *
   * @param executor starts audited work; other work starts on the calling thread
   */
  public <R> CompletionStage<R> perform(
      Caller caller, Need need, Executor executor, Supplier<CompletionStage<R>> work) {
    check(caller, need);
    return need.action().isEmpty()
        ? work.get()
        : audited.run(() -> record(caller, need), executor, work);
  }

  /** Authorizes and audits an action, and may block. The calling code must record the outcome. */
  public Audit.Action begin(Caller caller, Need need) {
    check(caller, need);
    return record(caller, need);
  }

  private static Audit.Action record(Caller caller, Need need) {
    return Audit.allowed(caller.describe(), caller.address(), need.action(), need.details());
  }

  /** Counts a denied call and writes it to the audit log. */
  void noteRefusal(Caller caller, String action, CapstanException why) {
    noteRefusal(caller, action, String.valueOf(why.getMessage()));
  }

  private void noteRefusal(Caller caller, String action, String reason) {
    refusals.increment();
    if (caller.proof() == Proof.NONE) {
      Audit.refused(caller.describe(), caller.address(), action, reason);
    } else {
      Audit.refusedUser(caller.describe(), caller.address(), action, reason);
    }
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
    for (var grant : user.getUser().getGrantsList()) {
      if (includes(grant.getRole(), need.role())
          && (grant.getKeyspace().isEmpty() || grant.getKeyspace().equals(need.keyspace()))) {
        return true;
      }
    }
    return need.role() == Role.ROLE_UNSPECIFIED;
  }

  private static boolean includes(Role granted, Role needed) {
    return switch (granted) {
      case ROLE_ADMIN -> true;
      case ROLE_WRITE -> needed == Role.ROLE_WRITE || needed == Role.ROLE_READ;
      case ROLE_READ, ROLE_BACKUP -> needed == granted;
      case ROLE_UNSPECIFIED, UNRECOGNIZED -> false;
    };
  }

  /** Returns whether the caller names a user who may back up. Does not authenticate the caller. */
  public boolean backsUp(Caller caller) {
    return cluster
        .get()
        .user(caller.name())
        .filter(user -> has(user, Need.of(Role.ROLE_BACKUP, "")))
        .isPresent();
  }

  /** Returns whether the caller is a user who may only back up. */
  public boolean onlyBacksUp(Caller caller) {
    return cluster
        .get()
        .user(caller.name())
        .map(user -> user.getUser().getGrantsList())
        .filter(grants ->
            !grants.isEmpty()
                && grants.stream().allMatch(grant -> grant.getRole() == Role.ROLE_BACKUP))
        .isPresent();
  }
}

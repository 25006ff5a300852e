package io.capstan.server.security;

import com.google.protobuf.ByteString;
import io.grpc.Context;

/**
 * The sender of a request.
 *
 * @param tokenHash empty unless the proof is a token
 * @param certificate the names in an administrator's certificate if they say more than {@code
 *     name}, or empty
 */
public record Caller(
    String name, Proof proof, ByteString tokenHash, String address, String certificate) {
  public Caller(String name, Proof proof, ByteString tokenHash, String address) {
    this(name, proof, tokenHash, address, "");
  }

  /** The method by which a caller was authenticated. */
  public enum Proof {
    /** Authentication is disabled, and every caller has full access. */
    NOT_NEEDED,
    /** A node certificate. */
    NODE,
    CERTIFICATE,
    TOKEN,
    /** The caller is not authenticated. */
    NONE
  }

  static final Context.Key<Caller> KEY = Context.key("capstan-caller");

  static final Caller ANYBODY = new Caller("", Proof.NOT_NEEDED, ByteString.EMPTY, "");

  /** Returns the current gRPC call's caller, who is unrestricted if authentication is disabled. */
  public static Caller current() {
    Caller caller = KEY.get();
    return caller == null ? ANYBODY : caller;
  }

  /** Returns a child of the current gRPC context in which {@link #current} is this caller. */
  public Context asCurrent() {
    return Context.current().withValue(KEY, this);
  }

  String describe() {
    return switch (proof) {
      case NOT_NEEDED -> "an anonymous caller";
      case NONE -> "an unauthenticated caller";
      case NODE -> "a node";
      case CERTIFICATE, TOKEN ->
          "user '" + name + "'" + (certificate.isEmpty() ? "" : " (" + certificate + ")");
    };
  }
}

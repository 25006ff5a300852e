package io.capstan.server.security;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.server.security.Caller.Proof;

/** Authentication of requests to the admin port, which accepts only tokens. Immutable. */
public final class HttpCallers {
  private final Access access;
  private final boolean users;

  /** Creates the authenticator, which requires tokens only if {@code users} is true. */
  public HttpCallers(Access access, boolean users) {
    this.access = access;
    this.users = users;
  }

  public boolean needTokens() {
    return users;
  }

  /**
   * Returns the sender of a request. If a required token is absent, the result is an
   * unauthenticated caller, which {@link Access} rejects.
   *
   * @param authorization the Authorization header, or empty if it is absent
   * @param action the action to record in the audit log
   * @throws CapstanException UNAUTHENTICATED if the token is unknown or has expired
   */
  public Caller of(String authorization, String address, String action) {
    if (!users) {
      return Caller.ANYBODY;
    }
    Caller anonymous = new Caller("", Proof.NONE, ByteString.EMPTY, address);
    if (authorization.isEmpty()) {
      return anonymous;
    }
    try {
      return access.holder(Tokens.ofHeader(authorization), address);
    } catch (CapstanException refusal) {
      access.noteRefusal(anonymous, action, refusal);
      throw refusal;
    }
  }
}

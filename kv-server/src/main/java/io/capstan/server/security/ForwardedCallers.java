package io.capstan.server.security;

import io.capstan.server.security.Caller.Proof;
import io.capstan.v1.ForwardedCaller;
import io.capstan.v1.RequestFrame;

/** The identity of a forwarded operation's caller, which the serving node authorizes again. */
public final class ForwardedCallers {
  private ForwardedCallers() {}

  /** Adds the caller to an item. The name of an anonymous caller is empty. */
  public static void attach(Caller caller, RequestFrame.Item.Builder item) {
    ForwardedCaller.Builder forwarded = item.getCallerBuilder();
    if (caller.proof() == Proof.TOKEN || caller.proof() == Proof.CERTIFICATE) {
      forwarded
          .setName(caller.name())
          .setTokenHash(caller.tokenHash())
          .setAddress(caller.address());
    }
  }

  /**
   * Returns the caller of an item that {@code sender} delivered. Only a node may speak for others.
   * So may an administrator's certificate, because a node certificate can have both identities.
   */
  public static Caller of(Caller sender, RequestFrame.Item item) {
    if (!item.hasCaller() || !mayForward(sender)) {
      return sender;
    }
    ForwardedCaller original = item.getCaller();
    // The name matters even without authentication, because it scopes idempotency keys.
    Proof proof = sender.proof() == Proof.NOT_NEEDED ? Proof.NOT_NEEDED : proof(original);
    return new Caller(original.getName(), proof, original.getTokenHash(), original.getAddress());
  }

  private static Proof proof(ForwardedCaller caller) {
    if (caller.getName().isEmpty()) {
      return Proof.NONE;
    }
    return caller.getTokenHash().isEmpty() ? Proof.CERTIFICATE : Proof.TOKEN;
  }

  private static boolean mayForward(Caller sender) {
    return sender.proof() == Proof.NODE
        || sender.proof() == Proof.NOT_NEEDED
        || (sender.proof() == Proof.CERTIFICATE && sender.name().equals(Access.ADMIN));
  }
}

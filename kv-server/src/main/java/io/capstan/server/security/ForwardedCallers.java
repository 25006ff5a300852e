package io.capstan.server.security;

import io.capstan.server.security.Caller.Proof;
import io.capstan.v1.ForwardedCaller;
import io.capstan.v1.RequestFrame;

/** The identity of a forwarded operation's caller, which the serving node authorizes again. */
public final class ForwardedCallers {
  private ForwardedCallers() {}

  /** Adds the caller to an item, unless authentication is disabled. */
  public static void attach(Caller caller, RequestFrame.Item.Builder item) {
    if (caller.proof() == Proof.TOKEN || caller.proof() == Proof.CERTIFICATE) {
      item.getCallerBuilder()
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
    Proof proof = original.getTokenHash().isEmpty() ? Proof.CERTIFICATE : Proof.TOKEN;
    return new Caller(original.getName(), proof, original.getTokenHash(), original.getAddress());
  }

  private static boolean mayForward(Caller sender) {
    return sender.proof() == Proof.NODE
        || (sender.proof() == Proof.CERTIFICATE && sender.name().equals(Access.ADMIN));
  }
}

package io.capstan.server.security;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.server.security.Caller.Proof;
import io.capstan.v1.RequestFrame;
import org.junit.jupiter.api.Test;

/** The senders that may act on behalf of a user. */
class ForwardedCallersTest {
  private static final Caller SHOP =
      new Caller("shop", Proof.TOKEN, ByteString.copyFromUtf8("hash"), "10.0.0.7");
  private static final Caller ADMIN = new Caller("admin", Proof.CERTIFICATE, ByteString.EMPTY, "");
  private static final Caller NODE = new Caller("node", Proof.NODE, ByteString.EMPTY, "");

  @Test
  void aNodeForwardsItsCallersIdentity() {
    assertEquals(SHOP, received(NODE, SHOP));
    assertEquals(ADMIN, received(NODE, ADMIN));
  }

  @Test
  void aUserCannotActAsAnother() {
    Caller reports = new Caller("reports", Proof.CERTIFICATE, ByteString.EMPTY, "");
    assertEquals(SHOP, received(SHOP, ADMIN));
    assertEquals(reports, received(reports, SHOP));
  }

  @Test
  void theIdentityHoldsWhileOnlySomeNodesRequireAuthentication() {
    assertEquals(Proof.NONE, received(ADMIN, Caller.ANYBODY).proof());
    assertEquals("shop", received(Caller.ANYBODY, SHOP).name());
  }

  private static Caller received(Caller sender, Caller claimed) {
    RequestFrame.Item.Builder item = RequestFrame.Item.newBuilder();
    ForwardedCallers.attach(claimed, item);
    return ForwardedCallers.of(sender, item.build());
  }
}

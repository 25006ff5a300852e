package io.capstan.server.frontend.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.security.Caller;
import org.junit.jupiter.api.Test;

class TunnelQuotaTest {
  private final TunnelQuota quota = new TunnelQuota();

  @Test
  void aUserLeavesTunnelsForOthers() {
    assertEquals(512, takeAll(user("ann")));
    assertEquals(256, takeAll(user("bob")));
    assertEquals(768, quota.open());
    assertEquals(2, quota.refusals());
  }

  @Test
  void sharesEvenOutAsTunnelsClose() {
    int ann = takeAll(user("ann"));
    int bob = 0;
    for (int i = 0; i < 300; i++) {
      quota.release(user("ann"));
      bob += takeAll(user("bob"));
      ann += takeAll(user("ann")) - 1;
    }
    assertEquals(ann, bob, 1);
    assertEquals(ann + bob, quota.open());
  }

  @Test
  void withoutAuthenticationOnlyTheTotalIsLimited() {
    assertEquals(1024, takeAll(Caller.current()));
    quota.release(Caller.current());
    assertEquals(1, takeAll(Caller.current()));
  }

  private int takeAll(Caller caller) {
    for (int taken = 0; taken <= 1024; taken++) {
      try {
        quota.acquire(caller);
      } catch (CapstanException refusal) {
        assertEquals(Failure.OVERLOADED, refusal.failure());
        return taken;
      }
    }
    throw new AssertionError("no tunnel was refused");
  }

  private static Caller user(String name) {
    return new Caller(name, Caller.Proof.TOKEN, ByteString.EMPTY, "");
  }
}

package io.capstan.client.shell;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.protocol.SizeLimits;
import io.capstan.v1.Keyspace;
import org.junit.jupiter.api.Test;

final class HintsTest {
  @Test
  void aFullKeyspaceIsNamedInTheHintAndItsLimitHasAUnit() {
    Keyspace.Builder keyspace = Keyspace.newBuilder().setName("my-files");
    keyspace.getOptionsBuilder().setMaxBytes(10);
    CapstanException refusal = SizeLimits.refusal(keyspace.build());
    assertEquals("see what uses the space: kv admin usage my-files", Hints.of(refusal));
    assertTrue(refusal.error().getMessage().contains("size limit of 10 B,"), refusal::toString);
  }
}

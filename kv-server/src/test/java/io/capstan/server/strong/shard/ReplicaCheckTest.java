package io.capstan.server.strong.shard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ReplicaCheckTest {
  private static final ByteString OWN = ByteString.copyFromUtf8("own");
  private static final ByteString OTHER = ByteString.copyFromUtf8("other");
  private static final ByteString THIRD = ByteString.copyFromUtf8("third");

  @Test
  void aReplicaIsDivergentOnlyIfAMajorityAgreesOnAnotherDigest() {
    assertEquals(Optional.of("n2"), majoritySource(3, Map.of("n3", OTHER, "n2", OTHER)));
    assertEquals(Optional.empty(), majoritySource(3, Map.of("n2", OTHER)));
    assertEquals(Optional.empty(), majoritySource(3, Map.of("n2", OTHER, "n3", OWN)));
    assertEquals(Optional.empty(), majoritySource(3, Map.of("n2", OTHER, "n3", THIRD)));
    assertEquals(Optional.empty(), majoritySource(2, Map.of("n2", OTHER)));
    assertEquals(Optional.empty(), majoritySource(4, Map.of("n2", OTHER, "n3", OTHER, "n4", OWN)));
    assertEquals(
        Optional.of("n2"), majoritySource(4, Map.of("n2", OTHER, "n3", OTHER, "n4", OTHER)));
  }

  @Test
  void everyReplicaReportsASplitWithoutAMajority() {
    assertTrue(isSplit(2, Map.of("n2", OTHER)));
    assertTrue(isSplit(3, Map.of("n2", OTHER, "n3", THIRD)));
    assertTrue(isSplit(4, Map.of("n2", OWN, "n3", OTHER, "n4", OTHER)));
    assertTrue(isSplit(4, Map.of("n2", OWN, "n3", OTHER, "n4", THIRD)));
    assertTrue(isSplit(5, Map.of("n2", OWN, "n3", OTHER, "n4", OTHER, "n5", THIRD)));
  }

  @Test
  void aMajorityOrAMissingDigestIsNotASplit() {
    assertFalse(isSplit(2, Map.of("n2", OWN)));
    assertFalse(isSplit(3, Map.of("n2", OWN, "n3", OTHER)));
    assertFalse(isSplit(4, Map.of("n2", OWN, "n3", OWN, "n4", OTHER)));
    assertFalse(isSplit(4, Map.of("n2", OTHER, "n3", OTHER, "n4", OTHER)));
    assertFalse(isSplit(4, Map.of("n2", OTHER, "n3", THIRD)));
  }

  private static boolean isSplit(int replicas, Map<String, ByteString> others) {
    return ReplicaCheck.isSplit(OWN, others, replicas);
  }

  private static Optional<String> majoritySource(int replicas, Map<String, ByteString> others) {
    return ReplicaCheck.majority(OWN, others, replicas);
  }
}

package io.capstan.protocol;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.capstan.error.CapstanException;
import io.capstan.protocol.OperationTraits.Rows;
import io.capstan.ring.KeyRanges;
import io.capstan.v1.BatchWrite;
import io.capstan.v1.Operation;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Checks of the traits against the schema, which therefore also cover a new operation. */
class OperationTraitsTest {
  private static final ByteString KEY = copyFromUtf8("key");
  private static final Map<String, Object> FIELDS =
      Map.of("key", KEY, "prefix", KEY, "value", copyFromUtf8("12345"), "keep_expiry", true);

  @Test
  void anOperationWithAKeyOrAPrefixNamesThoseRows() {
    for (FieldDescriptor kind : Operation.getDescriptor().getFields()) {
      Operation operation = operation(kind);
      Rows rows = OperationTraits.of(operation).rows();
      assertEquals(has(kind, "key"), rows == Rows.ONE, kind::getName);
      assertEquals(
          has(kind, "key") ? KEY : null, OperationTraits.onlyKey(operation), kind::getName);
      assertEquals(has(kind, "prefix"), rows == Rows.RANGE, kind::getName);
      if (rows == Rows.ONE) {
        assertEquals(List.of(KEY), OperationTraits.keys(operation));
      } else if (rows == Rows.RANGE) {
        assertEquals(KeyRanges.prefix(KEY), OperationTraits.range(operation));
        assertThrows(CapstanException.class, () -> OperationTraits.keys(operation));
      }
    }
  }

  @Test
  void anOperationWithAValueIsAWriteThatCountsAgainstTheLimits() {
    for (FieldDescriptor kind : Operation.getDescriptor().getFields()) {
      assertLimitsFollowFields(kind, operation(kind));
    }
  }

  @Test
  void aWriteCountsAgainstTheSameLimitsInABatch() {
    for (FieldDescriptor kind : BatchWrite.Write.getDescriptor().getFields()) {
      BatchWrite.Write.Builder write = BatchWrite.Write.newBuilder();
      write.setField(kind, filled(write.newBuilderForField(kind)));
      Operation batch =
          Operation.newBuilder().setBatchWrite(BatchWrite.newBuilder().addWrites(write)).build();
      assertLimitsFollowFields(kind, batch);
      assertEquals(List.of(KEY), OperationTraits.keys(batch));
    }
  }

  @Test
  void onlyWritesGrowAndOnlyReadsGoToFollowers() {
    for (FieldDescriptor kind : Operation.getDescriptor().getFields()) {
      Operation operation = operation(kind);
      boolean writes = OperationTraits.isWrite(operation);
      boolean mutates = OperationTraits.mutates(operation);
      assertEquals(writes || OperationTraits.isOnSession(operation), mutates, kind::getName);
      assertFalse(OperationTraits.grows(operation) && !writes, kind::getName);
      assertFalse(OperationTraits.allowsFollowerRead(operation) && mutates, kind::getName);
    }
  }

  @Test
  void aTransactionIsAWriteOnlyIfAStepWrites() {
    Operation.Builder transaction = Operation.newBuilder();
    transaction.getTransactBuilder().addStepsBuilder().getCheckBuilder().setKey(KEY);
    assertTrue(OperationTraits.isRead(transaction.build()));
    transaction.getTransactBuilder().addStepsBuilder().getDeleteBuilder().setKey(KEY);
    assertFalse(OperationTraits.isRead(transaction.build()));
    assertTrue(OperationTraits.isWrite(transaction.build()));
  }

  @Test
  void anUnknownOperationIsNeitherAReadNorAWrite() {
    Operation unknown = Operation.getDefaultInstance();
    assertFalse(OperationTraits.isRead(unknown) || OperationTraits.isWrite(unknown));
    assertThrows(CapstanException.class, () -> OperationTraits.mutates(unknown));
  }

  private static void assertLimitsFollowFields(FieldDescriptor kind, Operation operation) {
    assertEquals(
        has(kind, "value") ? 5 : 0, OperationTraits.longestValue(operation), kind::getName);
    assertEquals(has(kind, "keep_expiry"), OperationTraits.keepsExpiry(operation), kind::getName);
    if (has(kind, "value")) {
      assertTrue(OperationTraits.isWrite(operation), kind::getName);
      assertTrue(OperationTraits.grows(operation), kind::getName);
    }
  }

  private static boolean has(FieldDescriptor kind, String field) {
    return kind.getMessageType().findFieldByName(field) != null;
  }

  private static Operation operation(FieldDescriptor kind) {
    Operation.Builder operation = Operation.newBuilder();
    return operation.setField(kind, filled(operation.newBuilderForField(kind))).build();
  }

  private static Message filled(Message.Builder message) {
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      if (FIELDS.containsKey(field.getName())) {
        message.setField(field, FIELDS.get(field.getName()));
      }
    }
    return message.build();
  }
}

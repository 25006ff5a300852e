package io.capstan.server.frontend.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.capstan.server.scheduling.LoopTasks;
import io.capstan.v1.Operation;
import io.capstan.v1.RequestFrame.Item;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class InlineFramesTest {
  private static Item.Builder compareAndSet() {
    Item.Builder item = Item.newBuilder();
    item.getHeaderBuilder().getRequestIdBuilder().setSession(1).setSequence(1);
    item.getOperationBuilder().getCompareAndSetBuilder().setAbsent(true);
    return item;
  }

  private static long cost(Item.Builder item) {
    return InlineFrames.cost(List.of(item.build()));
  }

  private static boolean isAdmitted(FieldDescriptor kind) {
    Operation.Builder operation = Operation.newBuilder();
    operation.setField(kind, operation.newBuilderForField(kind).build());
    return cost(compareAndSet().setOperation(operation)) != InlineFrames.NEVER;
  }

  @Test
  void theOnlySingleOperationsAdmittedAreWritesOfOneRow() {
    assertEquals(
        Set.of("put", "delete", "compare_and_set", "increment", "touch", "get_and_set"),
        Operation.getDescriptor().getOneofs().get(0).getFields().stream()
            .filter(InlineFramesTest::isAdmitted)
            .map(FieldDescriptor::getName)
            .collect(Collectors.toSet()));
  }

  @Test
  void aWriteNeedsARequestIdAndNoIdempotencyKey() {
    assertEquals(InlineFrames.NEVER, cost(compareAndSet().clearHeader()));
    Item.Builder keyed = compareAndSet();
    keyed.getHeaderBuilder().setIdempotencyKey("order-1");
    assertEquals(InlineFrames.NEVER, cost(keyed));
  }

  @Test
  void packsAndWritesShareAFrameUnlessAnotherItemCouldBlock() {
    Item.Builder gets = Item.newBuilder();
    gets.getGetsBuilder().addIds(1).addIds(2);
    Item write = compareAndSet().build();
    assertEquals(2 + InlineFrames.SINGLE_COST, InlineFrames.cost(List.of(gets.build(), write)));

    Item.Builder scan = Item.newBuilder();
    scan.getOperationBuilder().getScanBuilder();
    assertEquals(InlineFrames.NEVER, InlineFrames.cost(List.of(gets.build(), write, scan.build())));
  }

  @Test
  void aLargeValueExceedsTheBudgetOfAnEventLoop() {
    Item.Builder large = compareAndSet();
    large
        .getOperationBuilder()
        .getCompareAndSetBuilder()
        .setValue(ByteString.copyFrom(new byte[1 << 20]));
    assertTrue(cost(large) > LoopTasks.BUDGET);
  }
}

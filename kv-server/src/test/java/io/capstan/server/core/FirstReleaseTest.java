package io.capstan.server.core;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Batch;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.CompareAndSet;
import io.capstan.log.v1.DeleteRange;
import io.capstan.log.v1.DropKeyspace;
import io.capstan.log.v1.FindOutcome;
import io.capstan.log.v1.Mark;
import io.capstan.log.v1.OpenSession;
import io.capstan.log.v1.Write;
import java.util.List;
import org.junit.jupiter.api.Test;

class FirstReleaseTest {
  private static final ByteString VALUE = ByteString.copyFromUtf8("v");

  @Test
  void release1KnowsItsOwnCommands() {
    List<Write> writes =
        List.of(
            Write.newBuilder().setPut(VALUE).build(),
            Write.newBuilder().setDelete(true).build(),
            Write.newBuilder().setIncrement(1).build(),
            compareAndSet(CompareAndSet.newBuilder().setAbsent(true)),
            compareAndSet(CompareAndSet.newBuilder().setVersion(VALUE)));
    writes.forEach(write -> assertTrue(FirstRelease.knows(command(write)), write::toString));
    assertTrue(FirstRelease.knows(batch(writes)));
    List.of(
            Command.newBuilder().setOpenSession(OpenSession.getDefaultInstance()),
            Command.newBuilder().setDropKeyspace(DropKeyspace.getDefaultInstance()),
            Command.newBuilder().setMark(Mark.newBuilder().setCompared(true)))
        .forEach(other -> assertTrue(FirstRelease.knows(other.build()), other::toString));
  }

  @Test
  void release1DoesNotKnowLaterCommands() {
    List<Write> writes =
        List.of(
            Write.newBuilder().setIncrementOrBegin(1).build(),
            Write.newBuilder().setTouch(true).build(),
            Write.newBuilder().setGetAndSet(VALUE).build(),
            Write.newBuilder().setGetAndDelete(true).build(),
            compareAndSet(CompareAndSet.newBuilder().setPresent(true)),
            compareAndSet(CompareAndSet.newBuilder().setExpectedValue(VALUE)));
    for (Write write : writes) {
      assertFalse(FirstRelease.knows(command(write)), write::toString);
      assertFalse(FirstRelease.knows(batch(List.of(write))), write::toString);
    }
    List.of(
            Command.newBuilder().setDeleteRange(DeleteRange.getDefaultInstance()),
            Command.newBuilder().setFindOutcome(FindOutcome.getDefaultInstance()))
        .forEach(other -> assertFalse(FirstRelease.knows(other.build()), other::toString));
  }

  private static Write compareAndSet(CompareAndSet.Builder condition) {
    return Write.newBuilder().setCompareAndSet(condition).build();
  }

  private static Command command(Write write) {
    return Command.newBuilder().setWrite(write).build();
  }

  private static Command batch(List<Write> writes) {
    return Command.newBuilder().setBatch(Batch.newBuilder().addAllWrites(writes)).build();
  }
}

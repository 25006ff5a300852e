package io.capstan.server.strong.raft.inbound;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.junit.jupiter.api.Test;

class HeldNoticeTest {
  @Test
  void aNoticeIsReleasedOnceAndOnlyWhenItsEntryIsDurable() {
    var notice = AppendEntriesRequestProto.newBuilder().setLeaderCommit(7).build();
    HeldNotice held = new HeldNotice();
    held.hold(notice);
    assertNull(held.release(6));
    assertEquals(notice, held.release(7));
    assertNull(held.release(7));
  }
}

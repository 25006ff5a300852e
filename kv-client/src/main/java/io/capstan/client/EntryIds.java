package io.capstan.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.ring.Token;
import io.capstan.v1.CrdtUpdate;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The allocator of ids for siblings, set elements and map fields. The ids for one CRDT are drawn in
 * sequence, so that replicas can remember any number of removed entries as one range. Thread-safe.
 */
final class EntryIds {
  // The last id by the hash of a CRDT. CRDTs with the same hash share a sequence, which is safe.
  @GuardedBy("this")
  private final Map<Long, Long> last = new LinkedHashMap<>(16, 0.75f, true);

  /** Returns an addition with the next id. */
  synchronized CrdtUpdate.Add.Builder next(String keyspace, CrdtKey crdt, ByteString name) {
    long hash = Token.of(crdt.prefix().toByteArray()) + keyspace.hashCode();
    long previous = last.computeIfAbsent(hash, unused -> CrdtWriter.newIdentity());
    long id = PartKey.near(crdt.key(), crdt.kind(), name, previous).id();
    last.put(hash, id);
    if (last.size() > CrdtWriter.REMEMBERED_MAX) {
      last.remove(last.keySet().iterator().next());
    }
    return CrdtUpdate.Add.newBuilder().setId(id).setSpan((int) (id - previous)).setName(name);
  }
}

package io.capstan.crdt;

import com.google.protobuf.ByteString;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.ring.Token;
import io.capstan.runtime.Randoms;
import io.capstan.v1.CrdtUpdate;
import io.capstan.version.Stamp;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The allocator of ids for siblings, set elements and map fields. The ids for one CRDT are drawn in
 * sequence, so that replicas can remember any number of removed entries as one range. Thread-safe.
 */
public final class EntryIds {
  /** The number of CRDTs of each kind that a writer remembers. Others get a new identity. */
  public static final int REMEMBERED_MAX = 65_536;

  // The last id by the hash of a CRDT. CRDTs with the same hash share a sequence, which is safe.
  private final Map<Long, Long> last = new LinkedHashMap<>(16, 0.75f, true);

  /** Returns a random start for a sequence of ids, far from both ends of the range. */
  static long newIdentity() {
    return Randoms.system().nextLong(1L << 40, 1L << 62);
  }

  /** Returns an addition with the next id. */
  public synchronized CrdtUpdate.Add.Builder next(String keyspace, CrdtKey crdt, ByteString name) {
    long hash = Token.of(crdt.prefix().toByteArray()) + keyspace.hashCode();
    long previous = last.computeIfAbsent(hash, unused -> newIdentity());
    CrdtUpdate.Add.Builder add = after(previous, crdt, name);
    last.put(hash, add.getId());
    if (last.size() > REMEMBERED_MAX) {
      last.remove(last.keySet().iterator().next());
    }
    return add;
  }

  /** Returns an addition whose id depends only on the stamp, so that any node can repeat it. */
  public static CrdtUpdate.Add.Builder of(Stamp stamp, CrdtKey crdt, ByteString name) {
    long previous = (1L << 40) + (Token.of(stamp.toBytes()) >>> 2);
    return after(previous, crdt, name);
  }

  private static CrdtUpdate.Add.Builder after(long previous, CrdtKey crdt, ByteString name) {
    long id = PartKey.near(crdt.key(), crdt.kind(), name, previous).id();
    return CrdtUpdate.Add.newBuilder().setId(id).setSpan((int) (id - previous)).setName(name);
  }
}

package io.capstan.sim.strong;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeySlices;
import io.capstan.server.metadata.ClusterState;
import io.capstan.sim.strong.cluster.MetadataLog;
import io.capstan.sim.strong.model.Key;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** The few keys of a run, in order. They are in two keyspaces, of which one has hash tags. */
record Keys(List<Key> all) {
  static final List<String> KEYSPACES =
      List.of(MetadataLog.PLAIN_KEYSPACE, MetadataLog.TAGGED_KEYSPACE);

  static Keys of(ClusterState state, RandomGenerator random) {
    Set<Key> keys = new TreeSet<>();
    int perTag = random.nextInt(2, 5);
    for (int tags = random.nextInt(2, 4); tags > 0; tags--) {
      String tag = "{" + tags + random.nextInt(100) + "}";
      for (String keyspace : KEYSPACES) {
        for (String name :
            List.of("n" + tag, "r" + tag + "a", "r" + tag + "b", "r" + tag + "c")
                .subList(0, perTag)) {
          keys.add(key(state, keyspace, name));
        }
      }
    }
    return new Keys(List.copyOf(keys));
  }

  /** Returns the accounts of a bank, which only payments change. */
  static Keys accounts(ClusterState state, RandomGenerator random) {
    List<Key> keys = new ArrayList<>();
    for (String keyspace : KEYSPACES) {
      keys.add(key(state, keyspace, "m1" + random.nextInt(100)));
      keys.add(key(state, keyspace, "m2" + random.nextInt(100)));
    }
    return new Keys(keys);
  }

  private static Key key(ClusterState state, String keyspace, String name) {
    return new Key(
        keyspace, name, KeySlices.of(state.keyspace(keyspace, 0), ByteString.copyFromUtf8(name)));
  }

  Keys and(Keys others) {
    return new Keys(Stream.concat(all.stream(), others.all.stream()).sorted().toList());
  }

  Keys where(Predicate<Key> test) {
    return new Keys(all.stream().filter(test).toList());
  }

  Keys registers() {
    return where(key -> !key.isCounter());
  }

  Keys counters() {
    return where(Key::isCounter);
  }

  Keys in(String keyspace) {
    return where(key -> key.keyspace().equals(keyspace));
  }

  Keys inOneKeyspace(RandomGenerator random) {
    return in(StrongPlan.oneOf(KEYSPACES, random));
  }

  Key one(RandomGenerator random) {
    return StrongPlan.oneOf(all, random);
  }

  /** Returns from two to {@code most} distinct keys in random order. */
  List<Key> some(int most, RandomGenerator random) {
    List<Key> left = new ArrayList<>(all);
    List<Key> chosen = new ArrayList<>();
    for (int count = random.nextInt(2, Math.min(most, all.size()) + 1); count > 0; count--) {
      chosen.add(left.remove(random.nextInt(left.size())));
    }
    return chosen;
  }

  static List<byte[]> bytes(List<Key> keys) {
    return keys.stream().map(Key::bytes).toList();
  }
}

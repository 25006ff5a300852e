package io.capstan;

import io.capstan.client.merge.AsyncMaps;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Maps whose fields are written one by one, on any side of a partition. What is put into a field
 * that another client removes at the same time stays; of two puts of one field that do not know of
 * each other, the later one holds.
 *
 * <p>Thread safety: immutable.
 */
public final class Maps<K, F, V> {
  private final AsyncKeyspace<K, V> rows;
  private final Caller caller;
  private final Codec<F> fields;

  Maps(AsyncKeyspace<K, V> rows, Caller caller, Codec<F> fields) {
    this.rows = rows;
    this.caller = caller;
    this.fields = fields;
  }

  /** The fields, in the order of their bytes. */
  public Map<F, V> get(K key) {
    Call.checkMayBlock();
    return Call.await(
        caller.read(
            "get",
            key,
            sender ->
                new AsyncMaps(sender.keyspace())
                    .get(rows.key(key))
                    .thenApply(sender::answered)
                    .thenApply(
                        found -> {
                          Map<F, V> map = new LinkedHashMap<>();
                          found.forEach(
                              (field, value) ->
                                  map.put(
                                      rows.decoded(fields, field.toByteArray(), "a field"),
                                      rows.value(key, value.bytes())));
                          return map;
                        })));
  }

  public Optional<V> get(K key, F field) {
    Call.checkMayBlock();
    return Call.await(
        caller.read(
            "get",
            key,
            sender ->
                new AsyncMaps(sender.keyspace())
                    .get(rows.key(key), field(field))
                    .thenApply(sender::answered)
                    .thenApply(found -> found.map(value -> rows.value(key, value.bytes())))));
  }

  public void put(K key, F field, V value) {
    put(key, field, value, Duration.ZERO);
  }

  /**
   * Puts one field.
   *
   * @param ttl how long the field lives; zero: for ever
   */
  public void put(K key, F field, V value, Duration ttl) {
    Call.checkMayBlock();
    Call.await(
        caller.write(
            "put",
            key,
            sender ->
                new AsyncMaps(sender.keyspace())
                    .put(rows.key(key), field(field), rows.value(value), ttl)));
  }

  /** Whether the field was there. */
  public boolean remove(K key, F field) {
    Call.checkMayBlock();
    return Call.await(
        caller.write(
            "remove",
            key,
            sender -> new AsyncMaps(sender.keyspace()).remove(rows.key(key), field(field))));
  }

  private byte[] field(F field) {
    return fields.encode(Objects.requireNonNull(field, "the field is null"));
  }
}

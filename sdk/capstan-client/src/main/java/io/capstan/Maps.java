package io.capstan;

import io.capstan.client.merge.AsyncMaps;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * CRDT maps (observed-remove maps) whose fields can be written individually on any side of a
 * network partition. A put wins over a concurrent removal of the same field. Among concurrent puts,
 * the last writer wins. Immutable.
 *
 * @param <K> the type of keys
 * @param <F> the type of field names
 * @param <V> the type of field values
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

  /** Returns all fields of a map, ordered by their encoded names. */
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

  /** Returns the value of one field, or empty if the map has no such field. */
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

  /** Like {@link #put(Object, Object, Object, Duration)}, but the field does not expire. */
  public void put(K key, F field, V value) {
    put(key, field, value, Duration.ZERO);
  }

  /**
   * Writes one field.
   *
   * @param ttl the field's time to live, or zero for no expiration
   * @throws OutcomeUnknownException if the field may or may not have been written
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

  /**
   * Removes one field and returns whether it existed.
   *
   * @throws OutcomeUnknownException if the field may or may not have been removed
   */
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

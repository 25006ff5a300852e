package io.capstan;

import com.google.protobuf.ByteString;
import io.capstan.client.Value;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * The non-blocking counterpart of {@link Maps}, which documents each operation. Futures complete
 * like those of {@link AsyncKeyspace}. Immutable.
 *
 * @param <K> the type of keys
 * @param <F> the type of field names
 * @param <V> the type of field values
 */
public final class AsyncMaps<K, F, V> extends CrdtView<AsyncMaps<K, F, V>> {
  private final AsyncKeyspace<K, V> rows;
  private final Caller caller;
  private final Codec<F> fields;

  AsyncMaps(AsyncKeyspace<K, V> rows, Caller caller, Codec<F> fields) {
    this.rows = rows;
    this.caller = caller;
    this.fields = fields;
  }

  @Override
  AsyncMaps<K, F, V> with(UnaryOperator<Caller> change) {
    return new AsyncMaps<>(rows, change.apply(caller), fields);
  }

  /** Reads all fields of a map, ordered by their encoded names. */
  public CompletableFuture<Map<F, V>> get(K key) {
    return caller.read(
        "get",
        key,
        sender -> maps(sender).get(rows.key(key)).thenApply(sender::answered),
        found -> decoded(key, found));
  }

  /** Reads one field. The result is empty if the map has no such field. */
  public CompletableFuture<Optional<V>> get(K key, F field) {
    return caller.read(
        "get",
        key,
        sender -> maps(sender).get(rows.key(key), field(field)).thenApply(sender::answered),
        found -> found.map(value -> rows.value(key, value.bytes())));
  }

  private Map<F, V> decoded(K key, Map<ByteString, Value> found) {
    Map<F, V> map = new LinkedHashMap<>();
    found.forEach((field, value) ->
        map.put(
            rows.decoded(fields, field.toByteArray(), "a field"), rows.value(key, value.bytes())));
    return map;
  }

  /** Writes one field without a TTL. */
  public CompletableFuture<Void> put(K key, F field, V value) {
    return put(key, field, value, Duration.ZERO);
  }

  /** Writes one field with the given TTL. */
  public CompletableFuture<Void> put(K key, F field, V value, Duration ttl) {
    return caller.write(
        "put",
        key,
        sender -> maps(sender).put(rows.key(key), field(field), rows.value(value), ttl));
  }

  /** Removes one field. The result is whether it existed. */
  public CompletableFuture<Boolean> remove(K key, F field) {
    return caller.write("remove", key, sender -> maps(sender).remove(rows.key(key), field(field)));
  }

  private byte[] field(F field) {
    return fields.encode(Objects.requireNonNull(field, "the field is null"));
  }

  private static io.capstan.client.merge.AsyncMaps maps(Caller sender) {
    return new io.capstan.client.merge.AsyncMaps(sender.keyspace());
  }
}

package io.capstan.jepsen.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.client.merge.AsyncCounters;
import io.capstan.client.merge.AsyncMaps;
import io.capstan.client.merge.AsyncSets;
import io.capstan.client.merge.AsyncSiblings;
import io.capstan.client.merge.Seen;
import io.capstan.jepsen.cluster.ReleaseClasses;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/** {@link Crdts} through a client of its own. Uses only methods that release 2 has too. */
public final class ClientCrdts implements Crdts {
  private final CapstanClient client;
  private final AsyncSiblings siblings;
  private final AsyncSets sets;
  private final AsyncMaps maps;
  private final AsyncCounters counters;

  public ClientCrdts(List<String> seeds, String keyspace) {
    client = CapstanClient.builder().seeds(seeds).deadline(Duration.ofSeconds(30)).build();
    AsyncKeyspace rows = client.keyspaceAsync(keyspace);
    siblings = new AsyncSiblings(rows);
    sets = new AsyncSets(rows);
    maps = new AsyncMaps(rows);
    counters = new AsyncCounters(rows);
  }

  /** Returns an instance that is linked against the jars in {@code lib}, not against this build. */
  static Crdts ofRelease(Path lib, List<String> seeds, String keyspace)
      throws IOException, ReflectiveOperationException {
    return ReleaseClasses.link(lib, ClientCrdts.class, Crdts.class)
        .getConstructor(List.class, String.class)
        .newInstance(seeds, keyspace);
  }

  @Override
  public Set<String> siblings(String key) {
    return Set.of(
        done(siblings.get(bytes(key))).values().stream()
            .map(value -> new String(value.bytes(), UTF_8))
            .toArray(String[]::new));
  }

  @Override
  public void addSibling(String key, String value) {
    var unused = done(siblings.put(bytes(key), bytes(value), Duration.ZERO, Seen.NOTHING));
  }

  @Override
  public void replaceSiblings(String key, String value) {
    Seen seen = done(siblings.get(bytes(key))).seen();
    var unused = done(siblings.put(bytes(key), bytes(value), Duration.ZERO, seen));
  }

  @Override
  public Set<String> elements(String key) {
    return done(sets.get(bytes(key))).value().stream()
        .map(ByteString::toStringUtf8)
        .collect(Collectors.toSet());
  }

  @Override
  public void addElement(String key, String element) {
    done(sets.add(bytes(key), bytes(element)));
  }

  @Override
  public boolean removeElement(String key, String element) {
    return done(sets.remove(bytes(key), bytes(element)));
  }

  @Override
  public Map<String, String> fields(String key) {
    return done(maps.get(bytes(key))).value().entrySet().stream()
        .collect(
            Collectors.toMap(
                field -> field.getKey().toStringUtf8(),
                field -> new String(field.getValue().bytes(), UTF_8)));
  }

  @Override
  public void putField(String key, String field, String value) {
    done(maps.put(bytes(key), bytes(field), bytes(value), Duration.ZERO));
  }

  @Override
  public boolean removeField(String key, String field) {
    return done(maps.remove(bytes(key), bytes(field)));
  }

  @Override
  public long count(String key) {
    return done(counters.get(bytes(key))).value();
  }

  @Override
  public void add(String key, long delta) {
    done(counters.add(bytes(key), delta));
  }

  @Override
  public void addOnce(String key, long delta, String requestId) {
    done(counters.add(bytes(key), delta, bytes(requestId)));
  }

  @Override
  public void close() {
    client.close();
  }

  private static <T> T done(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}

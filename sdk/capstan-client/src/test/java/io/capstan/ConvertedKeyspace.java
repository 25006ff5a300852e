package io.capstan;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.ScanRange;
import io.capstan.client.conversion.ConversionCalls;
import io.capstan.protocol.Conversions;
import io.capstan.server.testing.Await;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.Conversion;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.KeyspaceLayout;
import io.capstan.v1.Mode;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;

/** A keyspace of a test of conversions, with the operator's calls on it. */
record ConvertedKeyspace(CapstanClient client, String name) {
  static ConvertedKeyspace create(CapstanClient client, String name, boolean eventual) {
    Mode mode = eventual ? Mode.MODE_EVENTUAL : Mode.MODE_STRONG;
    var request = CreateKeyspaceRequest.newBuilder().setName(name).setMode(mode).build();
    Await.result(client.admin().createKeyspace(request));
    return new ConvertedKeyspace(client, name);
  }

  static KeyspaceLayout.Builder layout(boolean eventual) {
    return KeyspaceLayout.newBuilder().setEventual(eventual);
  }

  static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  Keyspace rows() {
    return client.keyspace(name);
  }

  /** Writes the rows "k0" and so on, whose values are JSON objects with their numbers. */
  void fill(int hundreds) {
    for (int first = 0; first < 100 * hundreds; first += 100) {
      IntStream.range(first, first + 100)
          .mapToObj(i -> rows().async().put(bytes("k" + i), bytes("{\"n\":" + i + "}")))
          .toList()
          .forEach(Await::result);
    }
  }

  /** Returns the hash of the value and the expiry of each row, by key. */
  Map<String, String> contents() {
    Map<String, String> contents = new TreeMap<>();
    rows()
        .scan(ScanRange.all())
        .forEachRemaining(row ->
            contents.put(
                new String(row.key(), UTF_8),
                Arrays.hashCode(row.value()) + " " + row.expiresAt()));
    return contents;
  }

  ConversionCalls calls() {
    return ConversionCalls.of(client.admin());
  }

  io.capstan.v1.Keyspace latest() {
    return Await.result(calls().latest()).keyspace(name).orElseThrow();
  }

  Conversion begin(KeyspaceLayout.Builder layout, String copyTo) {
    return Await.result(calls().begin(latest(), layout.build(), copyTo));
  }

  /** Returns the keyspace once no conversion of it is running. */
  io.capstan.v1.Keyspace awaitEnd() {
    Await.untilPollingSlowly("the conversion ends", () -> !Conversions.isRunning(latest()));
    return latest();
  }

  io.capstan.v1.Keyspace convert(KeyspaceLayout.Builder layout) {
    begin(layout, "");
    return awaitEnd();
  }

  CompletionStage<?> alter(AlterKeyspaceRequest.Builder change) {
    return client.admin().alterKeyspace(change.setName(name).build());
  }

  CompletionStage<?> setReadOnly(boolean readOnly) {
    return alter(AlterKeyspaceRequest.newBuilder().setReadOnly(readOnly));
  }
}

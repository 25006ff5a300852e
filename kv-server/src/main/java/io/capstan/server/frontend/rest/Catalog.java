package io.capstan.server.frontend.rest;

import com.google.protobuf.ByteString;
import io.capstan.server.cluster.metadata.ClusterState;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Keyspace;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The routes that describe the API and the keyspaces. */
final class Catalog {
  static final WebResponse OPENAPI =
      new WebResponse(200, Map.of("Content-Type", "application/json"), document());

  private Catalog() {}

  private static ByteString document() {
    try (InputStream file = Catalog.class.getResourceAsStream("openapi.json")) {
      return ByteString.copyFrom(Objects.requireNonNull(file, "openapi.json").readAllBytes());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static WebResponse keyspaces(ClusterState state) {
    List<Keyspace> keyspaces = state.metadata().getKeyspacesList();
    return Json.response(200, json -> json.objects("keyspaces", keyspaces, Catalog::keyspace));
  }

  private static void keyspace(JsonWriter json, Keyspace keyspace) {
    json.field("name", keyspace.getName())
        .field("mode", Json.word(keyspace.getMode()))
        .field("history", keyspace.hasHistory())
        .field("hash_tags", keyspace.getHashTags())
        .field("siblings", keyspace.getSiblings());
  }
}

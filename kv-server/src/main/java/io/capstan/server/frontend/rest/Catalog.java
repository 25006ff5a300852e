package io.capstan.server.frontend.rest;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.ByteString;
import io.capstan.server.cluster.metadata.ClusterState;
import io.capstan.server.frontend.http.WebResponse;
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
    return Json.response(
        200, json -> Json.objects(json, "keyspaces", keyspaces, Catalog::keyspace));
  }

  private static void keyspace(JsonGenerator json, Keyspace keyspace) throws IOException {
    json.writeStringField("name", keyspace.getName());
    json.writeStringField("mode", Json.word(keyspace.getMode()));
    json.writeBooleanField("history", keyspace.hasHistory());
    json.writeBooleanField("hash_tags", keyspace.getHashTags());
    json.writeBooleanField("siblings", keyspace.getSiblings());
  }
}

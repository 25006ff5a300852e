package io.capstan.server.frontend.rest.keyspaces;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.protocol.FeedOptions;
import io.capstan.protocol.KeyspaceDefinition;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.Scalars;
import io.capstan.util.JsonWriter;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.capstan.v1.Quorum;
import io.capstan.v1.Retention;
import java.io.IOException;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The parser of a keyspace's specification: a JSON object of scalars. */
public final class KeyspaceParser {
  public static final List<String> FIELDS =
      List.of(
          "name",
          "mode",
          "history",
          "history_millis",
          "history_revisions",
          "feed_millis",
          "feed_max_bytes",
          "hash_tags",
          "pinned",
          "siblings",
          "linearizable_register",
          "default_level",
          "max_value_bytes",
          "read_quorum",
          "write_quorum",
          "min_write",
          "sync_interval_millis",
          "conflict_journal");

  private static final String SHAPE =
      "a specification is a JSON object with a mode, such as {\"mode\":\"strong\"}";
  private static final Set<Mode> MODES = EnumSet.of(Mode.MODE_STRONG, Mode.MODE_EVENTUAL);
  private static final Set<Quorum> QUORUMS =
      EnumSet.range(Quorum.QUORUM_ONE, Quorum.QUORUM_EACH_MAJORITY);
  private static final Set<Level> LEVELS =
      EnumSet.of(Level.LEVEL_STRONG, Level.LEVEL_SESSION, Level.LEVEL_EVENTUAL);

  private final JsonParser json;
  private final CreateKeyspaceRequest.Builder permanent = CreateKeyspaceRequest.newBuilder();
  private final AlterKeyspaceRequest.Builder options = AlterKeyspaceRequest.newBuilder();
  private final Retention.Builder retention = Retention.newBuilder();
  private final Set<String> given = new HashSet<>();
  private boolean history;

  private KeyspaceParser(String name, JsonParser json) {
    this.json = json;
    permanent.setName(name);
  }

  /** Parses a body, or throws INVALID_ARGUMENT. */
  static KeyspaceDefinition parse(String name, ByteString body) {
    try (JsonParser json = JsonWriter.FACTORY.createParser(body.newInput())) {
      return new KeyspaceParser(name, json).read();
    } catch (IOException e) {
      throw Errors.notJson(e);
    }
  }

  private KeyspaceDefinition read() throws IOException {
    Errors.require(json.nextToken() == JsonToken.START_OBJECT, SHAPE);
    while (json.nextToken() == JsonToken.FIELD_NAME) {
      String field = json.currentName();
      Errors.require(given.add(field), field + " appears twice");
      json.nextToken();
      readValue(field);
    }
    Errors.require(json.nextToken() == null, "the body continues after the JSON object");
    Errors.require(given.contains("mode"), SHAPE);
    checkEventualOptions();
    if (history || retention.getMillis() > 0 || retention.getRevisions() > 0) {
      Errors.require(history || !given.contains("history"), "history is false, but has a limit");
      Errors.require(
          retention.getMillis() == 0 || retention.getRevisions() == 0,
          "history_millis and history_revisions exclude each other");
      permanent.setHistory(retention);
    }
    return new KeyspaceDefinition(permanent.build(), options.build());
  }

  private void readValue(String field) throws IOException {
    switch (field) {
      case "name" ->
          Errors.require(text().equals(permanent.getName()), "name differs from the path");
      case "mode" -> permanent.setMode(Scalars.choice(field, text(), MODES));
      case "history" -> history = flag();
      case "history_millis" -> retention.setMillis(integer(1, Limits.TTL_MILLIS_MAX));
      case "history_revisions" -> retention.setRevisions(integer(1, Long.MAX_VALUE));
      case "feed_millis" ->
          options.setFeedRetentionMillis(integer(0, FeedOptions.RETENTION_MILLIS_MAX));
      case "feed_max_bytes" -> options.setFeedMaxBytes(integer(0, FeedOptions.BYTES_MAX));
      case "hash_tags" -> permanent.setHashTags(flag());
      case "pinned" -> permanent.setPinned(flag());
      case "siblings" -> permanent.setSiblings(flag());
      case "linearizable_register" -> permanent.setLinearizableRegister(flag());
      case "default_level" -> options.setDefaultLevel(Scalars.choice(field, text(), LEVELS));
      case "max_value_bytes" -> options.setMaxValueBytes(count(Limits.VALUE_BYTES_MAX));
      case "read_quorum" -> options.setReadQuorum(Scalars.choice(field, text(), QUORUMS));
      case "write_quorum" -> options.setWriteQuorum(Scalars.choice(field, text(), QUORUMS));
      case "min_write" -> options.setMinWrite(count(Integer.MAX_VALUE));
      case "sync_interval_millis" -> options.setSyncIntervalMillis(count(Integer.MAX_VALUE));
      case "conflict_journal" -> options.setConflictJournal(count(Limits.CONFLICTS_MAX));
      default -> throw Errors.unknown("field", field, FIELDS);
    }
  }

  private void checkEventualOptions() {
    for (String field :
        List.of(
            "read_quorum",
            "write_quorum",
            "min_write",
            "sync_interval_millis",
            "conflict_journal")) {
      Errors.require(
          permanent.getMode() == Mode.MODE_EVENTUAL || !given.contains(field),
          field + " is for EVENTUAL keyspaces; omit it, or change the mode");
    }
  }

  private String text() throws IOException {
    Errors.require(json.hasToken(JsonToken.VALUE_STRING), json.currentName() + " must be a string");
    return json.getText();
  }

  private boolean flag() throws IOException {
    String advice =
        json.currentName().equals("history")
            ? "; limit it with history_millis or history_revisions"
            : "";
    Errors.require(
        json.currentToken().isBoolean(), json.currentName() + " must be true or false" + advice);
    return json.getBooleanValue();
  }

  private int count(int max) throws IOException {
    return (int) integer(0, max);
  }

  private long integer(long min, long max) throws IOException {
    Errors.require(json.currentToken().isNumeric(), json.currentName() + " must be an integer");
    return Scalars.integer(json.currentName(), json.getText(), min, max);
  }
}

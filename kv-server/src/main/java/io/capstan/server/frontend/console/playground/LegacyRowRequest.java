package io.capstan.server.frontend.console.playground;

import com.google.protobuf.ByteString;
import io.capstan.v1.Delete;
import io.capstan.v1.Get;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Put;
import io.capstan.v1.Quorum;
import java.util.Base64;
import java.util.Set;

/** A put, get or delete of one row, sent by the console with the page's session token. */
record LegacyRowRequest(
    OperationHeader header, Operation operation, ByteString key, ByteString session) {
  /** The staleness bound for reads at level BOUNDED. */
  static final int BOUND_MILLIS = 1_000;

  private static final Set<String> FIELDS =
      Set.of("keyspace", "verb", "key", "value", "level", "quorum", "session");

  private enum Verb {
    GET,
    PUT,
    DELETE
  }

  /** Parses a body or throws INVALID_ARGUMENT. Does not check the level against the keyspace. */
  static LegacyRowRequest parse(ByteString body) {
    TextFields fields = TextFields.parse(body, FIELDS);
    TextFields.require(!fields.text("verb").isEmpty(), "\"verb\" must be get, put or delete");
    Verb verb = fields.choice("verb", "", Verb.GET);
    ByteString key = ByteString.copyFromUtf8(fields.text("key"));
    ByteString session = session(fields.text("session"));
    OperationHeader.Builder header =
        OperationHeader.newBuilder()
            .setKeyspace(fields.text("keyspace"))
            .setQuorum(fields.choice("quorum", "QUORUM_", Quorum.QUORUM_UNSPECIFIED))
            .setSession(session)
            .setWantReceipt(true);
    Level level = fields.choice("level", "LEVEL_", Level.LEVEL_UNSPECIFIED);
    if (verb == Verb.GET) {
      header.setLevel(level).setMaxStalenessMillis(level == Level.LEVEL_BOUNDED ? BOUND_MILLIS : 0);
    } else {
      TextFields.require(level == Level.LEVEL_UNSPECIFIED, "a level applies only to reads");
    }
    return new LegacyRowRequest(
        header.build(), operation(verb, key, fields.text("value")), key, session);
  }

  private static Operation operation(Verb verb, ByteString key, String value) {
    var operation = Operation.newBuilder();
    return switch (verb) {
      case GET -> operation.setGet(Get.newBuilder().setKey(key)).build();
      case PUT ->
          operation
              .setPut(Put.newBuilder().setKey(key).setValue(ByteString.copyFromUtf8(value)))
              .build();
      case DELETE -> operation.setDelete(Delete.newBuilder().setKey(key)).build();
    };
  }

  private static ByteString session(String text) {
    try {
      return ByteString.copyFrom(Base64.getDecoder().decode(text));
    } catch (IllegalArgumentException e) {
      TextFields.require(false, "\"session\" is not a valid session token");
      return ByteString.EMPTY;
    }
  }
}

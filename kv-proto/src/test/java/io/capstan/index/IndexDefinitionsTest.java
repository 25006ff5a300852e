package io.capstan.index;

import static io.capstan.error.Failure.INDEX_UNKNOWN;
import static io.capstan.error.Failure.INVALID_ARGUMENT;
import static io.capstan.error.Failure.LIMIT_EXCEEDED;
import static io.capstan.error.Failure.OPERATION_UNSUPPORTED;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexSettings;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Retention;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

class IndexDefinitionsTest {
  private static final Keyspace ORDERS =
      Keyspace.newBuilder().setName("orders").setMode(Mode.MODE_STRONG).build();

  @Test
  void aDefinitionHasANameAndDistinctPointers() {
    IndexDefinitions.check(
        "by-status_2", List.of("", "/", "/a/0", "/~0~1", "/é b", "/5", "/6", "/7"));
    refused(INVALID_ARGUMENT, "must start with a-z", check("By", "/a"));
    refused(LIMIT_EXCEEDED, "INDEX_NAME_MAX", check("a".repeat(65), "/a"));
    refused(INVALID_ARGUMENT, "at least one field", check("a"));
    refused(LIMIT_EXCEEDED, "FIELDS_MAX", check("a", "/1,/2,/3,/4,/5,/6,/7,/8,/9".split(",", -1)));
    refused(INVALID_ARGUMENT, "twice", check("a", "/a", "/a"));
    refused(INVALID_ARGUMENT, "as in \"/customer/name\"", check("a", "$.customer.name"));
    refused(INVALID_ARGUMENT, "write ~0", check("a", "/a~"));
    refused(INVALID_ARGUMENT, "surrogate", check("a", "/\uD83D"));
    refused(LIMIT_EXCEEDED, "POINTER_BYTES_MAX", check("a", "/" + "é".repeat(128)));
  }

  @Test
  void onlyAStrongKeyspaceWithoutHistoryHasIndexes() {
    IndexDefinitions.requireSupported(ORDERS);
    Keyspace eventual = ORDERS.toBuilder().setMode(Mode.MODE_EVENTUAL).build();
    Keyspace history = ORDERS.toBuilder().setHistory(Retention.getDefaultInstance()).build();
    refused(
        OPERATION_UNSUPPORTED, "is EVENTUAL", () -> IndexDefinitions.requireSupported(eventual));
    refused(OPERATION_UNSUPPORTED, "has history", () -> IndexDefinitions.requireSupported(history));
  }

  @Test
  void anUnknownNameIsAnsweredWithTheKnownOnes() {
    IndexDefinition index = IndexDefinition.newBuilder().setName("by-status").build();
    Keyspace indexed =
        ORDERS.toBuilder().setIndexes(IndexSettings.newBuilder().addIndexes(index)).build();
    assertEquals(index, IndexDefinitions.require(indexed, "by-status"));
    refused(INDEX_UNKNOWN, "are by-status", () -> IndexDefinitions.require(indexed, "status"));
    refused(INDEX_UNKNOWN, "no indexes", () -> IndexDefinitions.require(ORDERS, "status"));
  }

  private static Executable check(String name, String... fields) {
    return () -> IndexDefinitions.check(name, List.of(fields));
  }

  private static void refused(Failure failure, String message, Executable call) {
    CapstanException refusal = assertThrows(CapstanException.class, call);
    assertEquals(failure, refusal.failure());
    assertTrue(refusal.getMessage().contains(message), refusal.getMessage());
  }
}

package io.capstan.server.frontend.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.capstan.server.frontend.rest.ApiClient.Reply;
import io.capstan.server.testing.TestNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class KeyspaceRoutesTest {
  private static TestNode node;
  private static ApiClient api;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    node = new TestNode(directory);
    node.start("--http-api=true");
    api = ApiClient.of(node);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'mode':'strong','hash_tags':true,'history_millis':60000",
        "'mode':'strong','history':true,'default_level':'strong','max_value_bytes':10",
        "'mode':'strong','pinned':true",
        "'mode':'eventual','hash_tags':true",
        "'mode':'eventual','linearizable_register':true",
        "'mode':'eventual','write_quorum':'one','sync_interval_millis':5,'conflict_journal':10"
      })
  void tenRacersCreateOneKeyspaceWhoseDescriptionRecreatesIt(String fields) {
    List<Reply> replies =
        ApiClient.concurrently(10, i -> api.ensure("raced?timeout=30s", "{" + fields + "}"));
    String description = api.get("raced").expect(200, fields.split(",", -1)).text();

    replies.forEach(reply -> assertEquals(description, reply.text()));
    assertEquals(1, replies.stream().filter(reply -> reply.status() == 201).count());
    api.put("raced", description).expect(200);
    api.delete("raced?confirm=raced").expect(200, "'existed':true");
    assertEquals(description, api.put("raced", description).expect(201).text());
    api.delete("raced?confirm=raced").expect(200, "'existed':true");
    api.delete("raced?confirm=raced").expect(200, "'existed':false");
  }

  @Test
  void aDifferenceIsNamedAndChangesNothing() {
    api.ensure("strong", "{'mode':'strong','hash_tags':true,'default_level':'strong'}")
        .expect(409, "KEYSPACE_EXISTS", "hash-tags is false", "default-level is session");
    api.get("strong").expect(200, "'default_level':'session'");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "{}|with a mode",
        "[]|with a mode",
        "{'mode':|not valid JSON",
        "{'mode':'strong'}{}|continues",
        "{'mode':'strong','sibling':true}|unexpected field 'sibling'",
        "{'mode':'strong','mode':'eventual'}|twice",
        "{'mode':null}|mode must be a string",
        "{'mode':'strong','name':'b'}|differs",
        "{'mode':'strong','pinned':[]}|pinned must be",
        "{'mode':'strong','history':'1h'}|history_millis",
        "{'mode':'strong','history':false,'history_millis':1}|has a limit",
        "{'mode':'strong','max_value_bytes':1e3}|an integer",
        "{'mode':'eventual','feed_millis':1000}|is EVENTUAL",
        "{'mode':'strong','feed_millis':1}|from 1 second",
        "{'mode':'eventual','feed_previous':true}|--feed-previous is an option of a change feed",
        "{'mode':'strong','feed_previous':true}|has no feed",
        "{'mode':'strong','history':true,'feed_previous':true}|has history",
        "{'mode':'strong','conflict_journal':1}|EVENTUAL",
        "{'mode':'strong','siblings':true}|EVENTUAL"
      })
  void anInvalidSpecificationCreatesNothing(String specification, String message) {
    api.ensure("invalid", specification).expect(400, message);
    assertFalse(api.get("/v1/keyspaces").text().contains("invalid"));
  }

  @Test
  void aChangeFeedIsCreatedAndCompared() {
    api.ensure("fed", "{'mode':'strong','feed_millis':60000}")
        .expect(201, "'feed_millis':60000,'feed_max_bytes':1073741824");
    api.ensure("fed", "{'mode':'strong','feed_millis':1000}").expect(200, "'feed_millis':60000");
    api.ensure("fed", "{'mode':'strong','feed_millis':0}").expect(409, "feed is 1m instead of off");
    api.ensure("fed", "{'mode':'strong','feed_previous':true}").expect(200, "'feed_previous':true");
    api.ensure("fed", "{'mode':'strong','feed_previous':false}")
        .expect(200, "'feed_previous':true");
    api.delete("fed?confirm=fed").expect(200);
  }

  @Test
  void aDropNeedsTheNameTwice() {
    api.delete("strong").expect(400, "confirm=strong");
    api.delete("strong?confirm=eventual").expect(400);
    api.delete("strong/?confirm=strong").expect(404, "PATH_UNKNOWN");
    api.get("strong").expect(200);
  }
}

package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.TextFormat;
import com.google.protobuf.TextFormat.ParseException;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.protocol.Feature;
import io.capstan.v1.Keyspace;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The meaning of keyspace options in the metadata log. It follows from {@code KeyspaceOption}, but
 * must not change with that table, because replicas of all releases apply the same entries.
 */
class LoggedOptionsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          create_keyspace {mode: 2 options {default_level: 2 max_value_bytes: 9 read_quorum: 1 write_quorum: 3 min_write: 2 sync_interval_millis: 5}} | 1 |
          create_keyspace {mode: 1 hash_tags: true} | 2 | HASH_TAGS
          create_keyspace {options {conflict_journal: 7}} | 6 | CONFLICT_JOURNALS
          create_keyspace {linearizable_register: true options {conflict_journal: 7}} | 6 | REGISTERS
          create_keyspace {siblings: true linearizable_register: true} | 7 | SIBLINGS
          create_keyspace {mode: 1 history {} hash_tags: true} | 8 | HISTORY
          create_keyspace {pinned: true history {}} | 9 | PINS
          create_keyspace {pinned: true feed_retention_millis: 1000} | 10 | CHANGE_FEEDS
          create_keyspace {feed_max_bytes: 1024} | 10 | CHANGE_FEEDS
          create_keyspace {mode: 2 hash_tags: true feed_max_bytes: 1024} | 10 | EVENTUAL_HASH_TAGS
          create_keyspace {mode: 2 hash_tags: true options {read_quorum: 4}} | 10 | REGIONS
          alter_keyspace {default_level: 0 max_value_bytes: 0 read_quorum: 0 write_quorum: 0 min_write: 0 sync_interval_millis: 0} | 1 |
          alter_keyspace {conflict_journal: 0} | 6 | CONFLICT_JOURNALS
          alter_keyspace {pin: true} | 9 | PINS
          alter_keyspace {feed_retention_millis: 0} | 10 | CHANGE_FEEDS
          alter_keyspace {feed_max_bytes: 0} | 10 | CHANGE_FEEDS
          alter_keyspace {feed_max_bytes: 0 feed_at_least: true} | 11 | FEED_MINIMUMS
          alter_keyspace {max_bytes: 0} | 11 | KEYSPACE_LIMITS
          alter_keyspace {max_rate: 0} | 11 | KEYSPACE_LIMITS
          create_keyspace {feed_retention_millis: 1000 feed_previous: true} | 11 | PREVIOUS_VALUES
          alter_keyspace {feed_previous: false} | 11 | PREVIOUS_VALUES
          set_over_limit {} | 11 | KEYSPACE_LIMITS
          """)
  void anEntryHasTheFormatOfItsNewestOption(String text, byte format, @Nullable Feature feature)
      throws ParseException {
    MetadataCommand command = command(text);
    assertEquals(format, MetadataFormats.of(command));
    assertEquals(feature, MetadataFormats.featureOf(command));
    assertEquals(format < 9 ? null : feature, MetadataFormats.clusterWide(command));
    assertEquals(command, MetadataFormats.asOf(format, command));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          1 | create_keyspace {hash_tags: true options {conflict_journal: 7}} | create_keyspace {options {conflict_journal: 7}}
          5 | create_keyspace {linearizable_register: true} | create_keyspace {}
          6 | create_keyspace {siblings: true} | create_keyspace {}
          7 | create_keyspace {history {}} | create_keyspace {}
          8 | create_keyspace {pinned: true} | create_keyspace {}
          9 | create_keyspace {feed_retention_millis: 1000 feed_max_bytes: 1024} | create_keyspace {}
          5 | alter_keyspace {conflict_journal: 0} | alter_keyspace {}
          8 | alter_keyspace {pin: true} | alter_keyspace {}
          9 | alter_keyspace {feed_retention_millis: 0 feed_max_bytes: 0} | alter_keyspace {}
          10 | alter_keyspace {feed_at_least: true} | alter_keyspace {}
          10 | create_keyspace {feed_previous: true} | create_keyspace {}
          10 | alter_keyspace {feed_previous: true} | alter_keyspace {}
          10 | alter_keyspace {max_bytes: 1 max_rate: 1} | alter_keyspace {}
          """)
  void anOlderEntryLosesTheOptionsThatItsReleaseIgnored(byte format, String logged, String applied)
      throws ParseException {
    assertEquals(command(applied), MetadataFormats.asOf(format, command(logged)));
  }

  /** Leaders of releases 1 to 3 log such a request. An exception would halt the replica. */
  @Test
  void anAlterationStoresAnUnknownQuorumAsACreationDoes() throws ParseException {
    Keyspace created = apply("create_keyspace {name: 'a' mode: 2 options {read_quorum: 99}}");
    Keyspace altered = apply("alter_keyspace {name: 'eventual' read_quorum: 99}");
    assertEquals(99, created.getOptions().getReadQuorumValue());
    assertEquals(created.getOptions(), altered.getOptions());
  }

  private static Keyspace apply(String text) throws ParseException {
    return MetadataTransition.apply(Clusters.formed(), command(text)).getKeyspace();
  }

  private static MetadataCommand command(String text) throws ParseException {
    return TextFormat.parse(text, MetadataCommand.class);
  }
}

package io.capstan.protocol;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.FeedSettings;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The agreement of the table of keyspace options with the protocol's messages. */
class KeyspaceOptionTest {
  private static final Descriptor CREATE = CreateKeyspaceRequest.getDescriptor();
  private static final Descriptor ALTER = AlterKeyspaceRequest.getDescriptor();

  @Test
  void everyFieldIsAnOptionOrIsListedHere() {
    assertOtherFields(
        Keyspace.getDescriptor(),
        "name",
        "incarnation",
        "options",
        "load",
        "feed",
        "replacing_epoch",
        "over_limit",
        "conversion",
        "conversion_abandoned",
        "origin",
        "fence_epoch",
        "former_name",
        "indexes");
    assertOtherFields(KeyspaceOptions.getDescriptor());
    assertOtherFields(FeedSettings.getDescriptor(), "id", "version");
    assertOtherFields(CREATE, "name", "options");
    assertOtherFields(ALTER, "name", "feed_at_least");
  }

  private static void assertOtherFields(Descriptor type, String... others) {
    Stream<String> options =
        Stream.of(KeyspaceOption.values())
            .map(option -> OptionValues.field(option, type))
            .filter(Objects::nonNull)
            .map(FieldDescriptor::getName);
    assertEquals(
        Stream.concat(options, Stream.of(others)).sorted().toList(),
        type.getFields().stream().map(FieldDescriptor::getName).sorted().toList(),
        "describe each option of " + type.getName() + " in KeyspaceOption");
  }

  @ParameterizedTest
  @EnumSource
  void anOptionHasAFieldOfItsTypeInEveryMessageThatCarriesIt(KeyspaceOption option) {
    List<Descriptor> messages =
        switch (option.place()) {
          case KEYSPACE -> List.of(Keyspace.getDescriptor(), CREATE);
          case OPTIONS -> List.of(KeyspaceOptions.getDescriptor(), ALTER);
          case FEED -> List.of(FeedSettings.getDescriptor(), CREATE, ALTER);
        };
    for (Descriptor message : messages) {
      FieldDescriptor field = OptionValues.field(option, message);
      assertNotNull(field, message.getName());
      assertEquals(wireType(option.type()), requireNonNull(field).getType(), field.getFullName());
      assertTrue(!message.equals(ALTER) || field.hasPresence(), field + " must be optional");
    }
  }

  private static FieldDescriptor.Type wireType(OptionType type) {
    return switch (type) {
      case SWITCH -> FieldDescriptor.Type.BOOL;
      case MODE, LEVEL, QUORUM -> FieldDescriptor.Type.ENUM;
      case COUNT, BYTES, MILLIS -> FieldDescriptor.Type.UINT32;
      case SIZE, PERIOD -> FieldDescriptor.Type.UINT64;
      case RETENTION -> FieldDescriptor.Type.MESSAGE;
    };
  }

  @Test
  void onlyTheOptionsOfRelease1NeedNoFeature() {
    var first = EnumSet.range(KeyspaceOption.DEFAULT_LEVEL, KeyspaceOption.SYNC_INTERVAL);
    first.add(KeyspaceOption.MODE);
    assertEquals(List.copyOf(first), KeyspaceOption.where(option -> option.feature() == null));
  }

  @ParameterizedTest
  @EnumSource
  void anOptionHasHelpAndAGatedOneIsNamedAndShown(KeyspaceOption option) {
    assertFalse(option.help().isEmpty());
    assertEquals(option.feature() == null, option.noun().isEmpty());
    assertTrue(option.feature() == null || !option.label().isEmpty());
  }

  @ParameterizedTest
  @EnumSource
  void aDefinitionKeepsTheOptionOfItsKeyspace(KeyspaceOption option) {
    Keyspace.Builder keyspace = Keyspace.newBuilder();
    keyspace.getFeedBuilder().setRetentionMillis(5000);
    if (option.type() == OptionType.RETENTION) {
      keyspace.getHistoryBuilder().setRevisions(7);
    } else {
      OptionValues.set(
          option,
          switch (option.place()) {
            case KEYSPACE -> keyspace;
            case OPTIONS -> keyspace.getOptionsBuilder();
            case FEED -> keyspace.getFeedBuilder();
          },
          1);
    }
    KeyspaceDefinition definition = KeyspaceDefinition.of(keyspace.build());
    CreateKeyspaceRequest creation = definition.creation();

    assertEquals(1, OptionValues.effective(option, definition));
    assertEquals(List.of(), KeyspaceComparison.differences(definition, keyspace.build()));
    assertEquals(
        !option.isSetAfterCreation(),
        OptionValues.isSet(option, creation) || OptionValues.isSet(option, creation.getOptions()));
  }
}

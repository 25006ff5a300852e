package io.capstan.server.coordinator.strong;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.TextFormat;
import com.google.protobuf.TextFormat.ParseException;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.server.coordinator.OneNode;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SizeAdmissionTest {
  /** The keyspace {@code strong} is over its limit, and {@code other} is not. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          true  | put {key: 'k'}
          true  | put {key: 'k' value: 'id' ttl_millis: 5}
          true  | increment {key: 'k'}
          true  | get_and_set {key: 'k' value: 'v'}
          true  | compare_and_set {key: 'k' present: true value: 'v'}
          true  | compare_and_set {key: 'k' absent: true value: 'id' ttl_millis: 5}
          true  | compare_and_set {key: 'k' present: true value: 'LARGE' ttl_millis: 5}
          false | compare_and_set {key: 'k' expected_value: 'id' value: 'id' ttl_millis: 5}
          false | compare_and_set {key: 'k' version: '1' delete: true}
          false | get {key: 'k'}
          false | delete {key: 'k'}
          false | touch {key: 'k' ttl_millis: 5}
          false | get_and_set {key: 'k' delete: true}
          false | delete_range {prefix: 'k'}
          false | batch_write {writes {delete {key: 'k'}} writes {compare_and_set {key: 'l' present: true delete: true}}}
          true  | batch_write {writes {delete {key: 'k'}} writes {put {key: 'l'}}}
          false | transact {steps {check {key: 'k' absent: true}} steps {delete {key: 'l'}}}
          false | transact {steps {delete {key: 'k'}} steps {keyspace: 'other' put {key: 'bookmark'}}}
          true  | transact {steps {keyspace: 'other' delete {key: 'k'}} steps {put {key: 'l'}}}
          true  | transact {steps {bounded_increment {increment {key: 'k'}}}}
          false | transact {steps {check {key: 'k' version: '1'}} steps {put {key: 'k' value: 'id' ttl_millis: 5}}}
          true  | transact {steps {check {key: 'k' version: '1'}} steps {put {key: 'l' value: 'id' ttl_millis: 5}}}
          true  | transact {steps {check {key: 'k' absent: true}} steps {put {key: 'k' value: 'id' ttl_millis: 5}}}
          true  | transact {steps {put {key: 'k' value: 'id' ttl_millis: 5}} steps {check {key: 'k' present: true}}}
          false | history_write {grant {}}
          false | history_write {transaction {then {put {key: 'k/taken' lease: 7}}}}
          true  | history_write {transaction {then {put {key: 'k' value: 'v' lease: 7}}}}
          true  | history_write {transaction {otherwise {nested {then {put {key: 'k'}}}}}}
          """)
  void onlyWritesThatAddDataAreRefused(boolean refused, String text) throws ParseException {
    ClusterMetadata.Builder metadata = OneNode.formed("n1").toBuilder();
    metadata.getKeyspacesBuilder(0).setOverLimit(true);
    metadata.addKeyspacesBuilder().setName("other").setIncarnation(3).setMode(Mode.MODE_STRONG);
    ClusterState state = new ClusterState(metadata.setNextIncarnation(4).build());
    Operation operation = TextFormat.parse(text.replace("LARGE", "x".repeat(65)), Operation.class);

    var full = state.keyspace("strong", 0);
    assertEquals(
        refused ? full : null,
        SizeAdmission.exceededBy(state, full, OneNode.header().build(), operation));
  }
}

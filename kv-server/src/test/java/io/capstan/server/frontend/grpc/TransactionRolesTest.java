package io.capstan.server.frontend.grpc;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.coordinator.OneNode;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.security.Access;
import io.capstan.server.security.Caller;
import io.capstan.server.security.KnownUser;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.RequestContext;
import io.capstan.v1.Role;
import java.time.Instant;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TransactionRolesTest {
  @ParameterizedTest
  @CsvSource({
    "orders, write, true",
    "prices, read, true",
    "prices, write, false",
    "secrets, read, false",
    "orders, reserve, true",
    "prices, reserve, false"
  })
  void eachStepNeedsItsRoleInItsKeyspace(String keyspace, String use, boolean allowed) {
    KnownUser shop = KnownUser.of("shop", Role.ROLE_WRITE, "orders");
    var user = shop.record().toBuilder();
    user.getUserBuilder().addGrantsBuilder().setRole(Role.ROLE_READ).setKeyspace("prices");
    OneNode node = new OneNode();
    Access access =
        new Access(
            () -> new ClusterState(node.state().metadata().toBuilder().addUsers(user).build()),
            () -> Instant.EPOCH);
    var operation = Operation.newBuilder();
    operation.getTransactBuilder().addStepsBuilder().getPutBuilder();
    var second = operation.getTransactBuilder().addStepsBuilder().setKeyspace(keyspace);
    if (use.equals("write")) {
      second.getDeleteBuilder();
    } else if (use.equals("reserve")) {
      second.getGetBuilder();
      operation.getTransactBuilder().getReserveBuilder();
    } else {
      second.getCheckBuilder();
    }
    Caller caller = new Caller("shop", Caller.Proof.CERTIFICATE, ByteString.EMPTY, "");

    Executable check =
        () ->
            new CheckedOperations(node.coordinator, access)
                .check(
                    caller,
                    RequestContext.getDefaultInstance(),
                    OperationHeader.newBuilder().setKeyspace("orders").build(),
                    operation.build());

    if (allowed) {
      assertDoesNotThrow(check);
    } else {
      assertEquals(
          Failure.PERMISSION_DENIED, assertThrows(CapstanException.class, check).failure());
    }
  }
}

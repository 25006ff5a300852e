package io.capstan.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.server.security.CompanyCa;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.transport.TlsChannels;
import io.capstan.transport.TlsFiles;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.CreateIndexRequest;
import io.capstan.v1.DropIndexRequest;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.ListIndexesRequest;
import io.capstan.v1.Role;
import io.capstan.v1.SetUserRequest;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

class IndexRolesTest {
  @Test
  void changesNeedTheAdminRoleAndListsTheReadRole(@TempDir Path directory) throws IOException {
    CompanyCa ca = CompanyCa.create(directory);
    ca.run(
        """
        issue_node live
        issue admin /CN=admin DNS:admin.example clientAuth
        issue shop /CN=shop DNS:shop.example clientAuth
        revoke issuing
        """);
    var ports = new TestNode(directory.resolve("data"));
    try (var node = new Node(ports.config(ca.flags().toArray(String[]::new)), Seams.system());
        var asAdmin = channels(ca, "admin");
        var asShop = channels(ca, "shop")) {
      node.start();
      var admin = AdminGrpc.newBlockingStub(asAdmin.open(ports.address));
      var shop = AdminGrpc.newBlockingStub(asShop.open(ports.address));
      Await.until(
          "the node is ready",
          () -> admin.getNodeStatus(GetNodeStatusRequest.getDefaultInstance()).getReady());
      var create =
          CreateIndexRequest.newBuilder()
              .setKeyspace("strong")
              .setName("a")
              .addFields("/x")
              .build();
      var drop = DropIndexRequest.newBuilder().setKeyspace("strong").setName("a").build();
      var list = ListIndexesRequest.newBuilder().setKeyspace("strong").build();
      var all = ListIndexesRequest.getDefaultInstance();

      grant(admin, Role.ROLE_ADMIN, "strong");
      assertEquals("a", shop.createIndex(create).getIndex().getDefinition().getName());

      grant(admin, Role.ROLE_ADMIN, "eventual");
      assertDenied(() -> shop.listIndexes(list));
      assertEquals(0, shop.listIndexes(all).getIndexesCount());
      assertDenied(
          () -> shop.getNodeStatus(GetNodeStatusRequest.newBuilder().setIndexesOf("").build()));

      grant(admin, Role.ROLE_WRITE, "strong");
      assertDenied(() -> shop.createIndex(create));
      assertDenied(() -> shop.dropIndex(drop));

      grant(admin, Role.ROLE_READ, "strong");
      assertEquals(1, shop.listIndexes(all).getIndexesCount());
      Await.until("the index is ready", () -> shop.listIndexes(list).getIndexes(0).getReady());
    }
  }

  private static void assertDenied(Executable call) {
    assertEquals(
        Failure.PERMISSION_DENIED,
        GrpcErrors.fromStatus(assertThrows(StatusRuntimeException.class, call)).failure());
  }

  private static void grant(AdminGrpc.AdminBlockingStub admin, Role role, String keyspace) {
    var request = SetUserRequest.newBuilder().setName("shop");
    request.getGrantsBuilder().addGrantsBuilder().setRole(role).setKeyspace(keyspace);
    var unused = admin.setUser(request.build());
  }

  private static TlsChannels channels(CompanyCa ca, String user) {
    var identity = new TlsFiles.Identity(ca.file(user + ".pem"), ca.file(user + ".pem"));
    return new TlsChannels(
        1, new TlsFiles(ca.file("root.crt"), Optional.of(identity)), Optional.empty());
  }
}

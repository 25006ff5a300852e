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
import io.capstan.v1.AdvanceCheckpointRequest;
import io.capstan.v1.BackupGrpc;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.LoadRequest;
import io.capstan.v1.PauseTransactionsRequest;
import io.capstan.v1.RecoverShardsRequest;
import io.capstan.v1.Role;
import io.capstan.v1.SetUserRequest;
import io.capstan.v1.TakeCutRequest;
import io.capstan.v1.WatchDropsRequest;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

class BackupRolesTest {
  @Test
  void aPauseOrCutNeedsTheBackupRoleWhichAllowsNoLoadOrRecovery(@TempDir Path directory)
      throws IOException {
    CompanyCa ca = CompanyCa.create(directory);
    ca.run(
        """
        issue_node live
        issue admin /CN=admin DNS:admin.example clientAuth
        issue nightly /CN=nightly DNS:nightly.example clientAuth
        revoke issuing
        """);
    var ports = new TestNode(directory.resolve("data"));
    try (var node = new Node(ports.config(ca.flags().toArray(String[]::new)), Seams.system());
        var asAdmin = channels(ca, "admin");
        var asNightly = channels(ca, "nightly")) {
      node.start();
      var admin = AdminGrpc.newBlockingStub(asAdmin.open("127.0.0.1:" + ports.port));
      var backup = BackupGrpc.newBlockingStub(asNightly.open("127.0.0.1:" + ports.port));
      Await.until(
          "the node is ready",
          () -> admin.getNodeStatus(GetNodeStatusRequest.getDefaultInstance()).getReady());

      for (int millis : List.of(1000, 0)) {
        var pause = PauseTransactionsRequest.newBuilder().setMillis(millis).build();
        grant(admin, Role.ROLE_WRITE);
        var refusal =
            assertThrows(StatusRuntimeException.class, () -> backup.pauseTransactions(pause));
        assertEquals(Failure.PERMISSION_DENIED, GrpcErrors.fromStatus(refusal).failure());
        grant(admin, Role.ROLE_BACKUP);
        assertEquals(1, backup.pauseTransactions(pause).getShardsCount());
      }
      var cut = TakeCutRequest.getDefaultInstance();
      grant(admin, Role.ROLE_WRITE);
      for (Executable call :
          List.<Executable>of(
              () -> backup.takeCut(cut),
              () ->
                  AdminGrpc.newBlockingStub(backup.getChannel())
                      .watchDrops(WatchDropsRequest.getDefaultInstance()),
              () -> backup.advanceCheckpoint(AdvanceCheckpointRequest.getDefaultInstance()))) {
        assertEquals(
            Failure.PERMISSION_DENIED,
            GrpcErrors.fromStatus(assertThrows(StatusRuntimeException.class, call)).failure());
      }
      grant(admin, Role.ROLE_BACKUP);
      assertEquals(1, backup.takeCut(cut).getShardsCount());
      assertEquals(
          0,
          AdminGrpc.newBlockingStub(backup.getChannel())
              .watchDrops(WatchDropsRequest.getDefaultInstance())
              .getDropsCount());
      var recover = RecoverShardsRequest.newBuilder().addLost("n1").setPlanOnly(true).build();
      var denied =
          assertThrows(
              StatusRuntimeException.class,
              () -> AdminGrpc.newBlockingStub(backup.getChannel()).recoverShards(recover));
      assertEquals(Failure.PERMISSION_DENIED, GrpcErrors.fromStatus(denied).failure());

      var load = LoadRequest.newBuilder().setGetPosition(true).build();
      var refusal = assertThrows(StatusRuntimeException.class, () -> backup.load(load));
      assertEquals(Failure.PERMISSION_DENIED, GrpcErrors.fromStatus(refusal).failure());
    }
  }

  private static void grant(AdminGrpc.AdminBlockingStub admin, Role role) {
    var request = SetUserRequest.newBuilder().setName("nightly");
    request.getGrantsBuilder().addGrantsBuilder().setRole(role);
    var unused = admin.setUser(request.build());
  }

  private static TlsChannels channels(CompanyCa ca, String user) {
    var identity = new TlsFiles.Identity(ca.file(user + ".pem"), ca.file(user + ".pem"));
    return new TlsChannels(
        1, new TlsFiles(ca.file("root.crt"), Optional.of(identity)), Optional.empty());
  }
}

package io.capstan.server.cluster.recovery.offline;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Randoms;
import io.capstan.server.node.Node;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.storage.files.IdentityException;
import io.capstan.server.testing.TestNode;
import io.capstan.v1.GetRequest;
import io.capstan.v1.Put;
import io.capstan.v1.PutRequest;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class NodeRecoveryTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("key");

  @TempDir Path temporary;

  /** A simulated power failure. */
  private static final class PowerFailure extends IOException {
    private static final long serialVersionUID = 1;
  }

  @Test
  void aRecoveryResumesAfterAnInterruptionAtAnyStep() throws IOException {
    try (TestNode node = new TestNode(temporary)) {
      node.start().close();
      int cuts = 0;
      boolean cut = true;
      while (cut) {
        int last = ++cuts;
        String value = "value " + last;
        try (Node running = node.start()) {
          put(node, value);
        }
        cut = !recover(files(last));
        if (cut && isRecovering()) {
          IdentityException refusal = assertThrows(IdentityException.class, node::start);
          assertTrue(refusal.toString().contains("kv admin recover again"), refusal::toString);
          assertTrue(recover(FileOps.system()));
        }
        try (Node running = node.start()) {
          assertEquals(value, get(node), () -> "cut before change " + last);
        }
      }
      assertTrue(cuts > 4, "too few recovery steps were interrupted");
    }
  }

  private boolean isRecovering() {
    return temporary.resolve("recovery").toFile().exists();
  }

  /** Runs the recovery, and returns false if it was interrupted. */
  private boolean recover(FileOps files) throws IOException {
    try (NodeRecovery recovery = new NodeRecovery(files, temporary, 1)) {
      assertTrue(recovery.run(Clocks.system(), Randoms.system()).getRecoveriesCount() > 0);
      return true;
    } catch (PowerFailure cut) {
      return false;
    }
  }

  /** Returns file operations that fail from the given change on, except on the lock file. */
  private static FileOps files(int first) {
    int[] changes = {0};
    FileOps system = FileOps.system();
    return (FileOps)
        Proxy.newProxyInstance(
            FileOps.class.getClassLoader(),
            new Class<?>[] {FileOps.class},
            (proxy, method, arguments) -> {
              boolean change = method.getName().matches("writeAtomically|delete");
              if (change && !((Path) arguments[0]).endsWith("pid") && ++changes[0] >= first) {
                throw new PowerFailure();
              }
              try {
                return method.invoke(system, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  private static void put(TestNode node, String value) {
    Put put = Put.newBuilder().setKey(KEY).setValue(ByteString.copyFromUtf8(value)).build();
    var unused =
        node.data().put(PutRequest.newBuilder().setHeader(TestNode.HEADER).setPut(put).build());
  }

  private static String get(TestNode node) {
    var get = io.capstan.v1.Get.newBuilder().setKey(KEY);
    return node.data()
        .get(GetRequest.newBuilder().setHeader(TestNode.HEADER).setGet(get).build())
        .getResult()
        .getValue()
        .toStringUtf8();
  }
}

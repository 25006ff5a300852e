package bench.ignite;

import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ignite.IgniteServer;
import org.apache.ignite.InitParameters;

/** One of three Ignite nodes on loopback. Arguments: the node number (1 to 3) and the directory. */
public final class IgniteNode {

  private IgniteNode() {}

  public static void main(String[] arguments) throws Exception {
    int number = Integer.parseInt(arguments[0]);
    Path directory = Files.createDirectories(Path.of(arguments[1]));
    Path configuration =
        Files.writeString(
            directory.resolve("ignite.conf"),
            """
            ignite {
              network {
                port: 334%1$d
                listenAddresses: ["127.0.0.1"]
                nodeFinder.netClusterNodes: ["127.0.0.1:3341", "127.0.0.1:3342", "127.0.0.1:3343"]
              }
              clientConnector { port: 1080%1$d, listenAddresses: ["127.0.0.1"] }
              rest.port: 1030%1$d
              raft.fsync: true
              storage.profiles.default { engine: aipersist, sizeBytes: 536870912 }
            }
            """
                .formatted(number));
    IgniteServer node = IgniteServer.start("n" + number, configuration, directory.resolve("work"));
    if (number == 1) {
      node.initCluster(
          InitParameters.builder().clusterName("bench").metaStorageNodeNames("n1").build());
    }
    node.waitForInitAsync().join();
    System.out.println("node is ready");
    Thread.currentThread().join();
  }
}

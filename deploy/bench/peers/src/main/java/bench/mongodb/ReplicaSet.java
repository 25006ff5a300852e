package bench.mongodb;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import java.util.List;
import java.util.stream.IntStream;
import org.bson.Document;

/** The replica set {@code bench}, whose members are given as {@code HOST:PORT,HOST:PORT,...}. */
public final class ReplicaSet {
  private static final int CHECKS_MAX = 600;
  private static final int CHECK_MILLIS = 200;

  private ReplicaSet() {}

  /**
   * Returns a client whose writes wait for the journals of a majority, and whose reads go to the
   * primary and see only such writes. No thread has to wait for a pooled connection.
   */
  public static MongoClient connect(String members) {
    return MongoClients.create(
        "mongodb://"
            + members
            + "/?replicaSet=bench&w=majority&journal=true&readConcernLevel=majority&maxPoolSize=0");
  }

  /**
   * Initiates the replica set if it is new, and waits up to two minutes until every member is a
   * primary or a secondary. Argument: the members.
   */
  public static void main(String[] arguments) throws InterruptedException {
    List<String> hosts = List.of(arguments[0].split(",", -1));
    try (MongoClient first =
        MongoClients.create("mongodb://" + hosts.get(0) + "/?directConnection=true")) {
      if (first.getDatabase("local").getCollection("system.replset").find().first() == null) {
        first.getDatabase("admin").runCommand(new Document("replSetInitiate", configure(hosts)));
      }
    }
    try (MongoClient client = connect(arguments[0])) {
      for (int check = 0; secondaries(client.getDatabase("admin")) < hosts.size() - 1; check++) {
        if (check == CHECKS_MAX) {
          throw new IllegalStateException("the secondaries were not ready after two minutes");
        }
        Thread.sleep(CHECK_MILLIS);
      }
    }
  }

  private static Document configure(List<String> hosts) {
    return new Document("_id", "bench")
        .append(
            "members",
            IntStream.range(0, hosts.size())
                .mapToObj(id -> new Document("_id", id).append("host", hosts.get(id)))
                .toList());
  }

  private static long secondaries(MongoDatabase admin) {
    return admin
        .runCommand(new Document("replSetGetStatus", 1))
        .getList("members", Document.class)
        .stream()
        .filter(member -> "SECONDARY".equals(member.getString("stateStr")))
        .count();
  }
}

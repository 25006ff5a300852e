import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.capstan.Capstan;
import io.capstan.CapstanException;
import io.capstan.Hold;
import io.capstan.Keyspace;
import io.capstan.Level;
import io.capstan.LockLostException;
import io.capstan.OutcomeUnknownException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.logging.LogManager;

/** One client of a jepsen-lite lane on capstan-client's locks. See Driver.java for the protocol. */
final class LockDriver {
  private static final ObjectMapper JSON = new ObjectMapper();

  private final Duration timeout;
  private final Capstan db;
  private final Keyspace<String, String> rows;
  private Hold hold;

  private LockDriver(JsonNode open) {
    List<String> seeds = new ArrayList<>();
    open.get("nodes").forEach(node -> seeds.add(node.asText()));
    timeout = Duration.ofMillis(open.get("timeout_ms").asLong());
    // Otherwise the client would discover the nodes, and bypass the relay that stalls it.
    db = Capstan.builder().seeds(seeds).seedsOnly().deadline(timeout).build();
    rows = db.keyspace("strong").at(Level.STRONG);
  }

  public static void main(String[] arguments) throws IOException {
    LogManager.getLogManager().reset(); // Every stall would be logged.
    Map<Integer, LockDriver> clients = new HashMap<>();
    ExecutorService threads = Executors.newCachedThreadPool();
    BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      JsonNode request = JSON.readTree(line);
      int number = request.get("client").asInt();
      LockDriver client = clients.computeIfAbsent(number, added -> new LockDriver(request));
      if (request.get("op").asText().equals("close")) {
        clients.remove(number);
      }
      threads.execute(() -> System.out.println(client.serve(request).put("client", number)));
    }
    System.exit(0);
  }

  private ObjectNode serve(JsonNode request) {
    try {
      return perform(request, request.path("key").asText());
    } catch (LockLostException e) {
      return failure("fail", "LOCK_LOST: " + e.getMessage());
    } catch (CapstanException e) {
      String type = e instanceof OutcomeUnknownException ? "info" : "fail";
      return failure(type, e.failure() + ": " + e.getMessage());
    } catch (RuntimeException | LinkageError e) {
      return failure("crash", e.toString());
    }
  }

  private ObjectNode perform(JsonNode request, String key) {
    ObjectNode ok = JSON.createObjectNode().put("type", "ok");
    switch (request.get("op").asText()) {
      case "open" -> {}
      case "close" -> db.close();
      case "lock" -> {
        Duration ttl = Duration.ofMillis(request.get("ttl_ms").asLong());
        hold = rows.lock(key, ttl).tryAcquire(timeout).orElse(null);
        return hold == null
            ? failure("fail", "DEADLINE_EXCEEDED: the lock was not acquired")
            : ok.put("value", Long.toString(hold.token()));
      }
      case "write-guarded" ->
          db.transact(
              tx -> {
                if (request.get("require").asBoolean()) {
                  tx.require(hold);
                }
                tx.put(rows, key, request.get("value").asText());
              });
      case "read-guarded" -> ok.put("value", rows.get(key).orElse(null));
      case "unlock" -> hold.close();
      default -> throw new IllegalArgumentException("no such op");
    }
    return ok;
  }

  private static ObjectNode failure(String type, String error) {
    return JSON.createObjectNode().put("type", type).put("error", error);
  }
}

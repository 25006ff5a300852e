import io.capstan.Capstan;
import io.capstan.Codec;
import java.io.IOException;

/** Runs the consumer that release 4 stored, with capstan-client, until standard input ends. */
final class Counter {
  public static void main(String[] seeds) throws IOException {
    try (Capstan client = Capstan.open(seeds)) {
      var events = client.keyspace("events", Codec.tuple(1), Codec.utf8());
      var totals = client.keyspace("totals");
      try (var consumer =
          client
              .consumer("counter", events)
              .transact(
                  (tx, event) -> {
                    tx.increment(totals, "events", 1);
                    tx.increment(totals, event.value().orElseThrow(), 1);
                  })) {
        System.in.readAllBytes();
      }
    }
  }
}

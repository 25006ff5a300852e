import io.capstan.Capstan;
import io.capstan.Codec;
import io.capstan.Keyspace;
import java.time.Duration;
import java.util.Optional;

/**
 * A program that counts its own runs in a cluster. It needs no build tool:
 *
 * <pre>java -cp capstan-client-VERSION.jar Hello.java [HOST:PORT]</pre>
 */
public class Hello {
  public static void main(String[] arguments) {
    try (Capstan client = Capstan.open(arguments.length > 0 ? arguments[0] : "127.0.0.1:7400")) {
      client.connect(Duration.ofSeconds(30));
      Keyspace<String, Long> counts = client.keyspace("strong", Codec.utf8(), Codec.number());
      // An update is atomic, so programs that run at the same time lose no visit.
      counts.update("visits", visits -> Optional.of(visits.orElse(0L) + 1));
      System.out.println("Visits so far: " + counts.get("visits").orElseThrow());
    }
  }
}

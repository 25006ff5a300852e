package bench.web;

import static java.nio.charset.StandardCharsets.US_ASCII;

import bench.BlockingAdapter;
import bench.Initializer;
import io.capstan.Capstan;
import io.capstan.Codec;
import io.capstan.Keyspace;
import io.capstan.Level;
import io.capstan.Session;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A web service whose request threads share one capstan-client. Each key belongs to a user. A
 * request parses that user's session cookie, makes one blocking call at the level SESSION, and
 * prints the cookie again. It must compile against release 3.
 *
 * <p>Properties: {@code seeds}, {@code keyspace}, the number of {@code users}, and for a secured
 * cluster the files {@code ca} and {@code token}.
 */
public final class WebAdapter extends BlockingAdapter {
  private static final int CONCURRENT_SIGN_UPS = 256;

  private Capstan client;
  private Function<String, Session> parser;
  private Keyspace<byte[], byte[]> rows;
  private AtomicReferenceArray<String> cookies;

  @Initializer
  @Override
  public void open(Map<String, String> properties) {
    client = connect(properties);
    parser = parserOf(client);
    rows =
        client
            .keyspace(properties.getOrDefault("keyspace", "strong"), Codec.bytes(), Codec.bytes())
            .at(Level.SESSION);
    int users = Integer.parseInt(properties.getOrDefault("users", "10000"));
    cookies = new AtomicReferenceArray<>(users);
    for (int first = 0; first < users; first += CONCURRENT_SIGN_UPS) {
      IntStream group = IntStream.range(first, Math.min(users, first + CONCURRENT_SIGN_UPS));
      group.mapToObj(this::signUp).toList().forEach(CompletableFuture::join);
    }
  }

  private static Capstan connect(Map<String, String> properties) {
    Capstan.Builder builder =
        Capstan.builder()
            .seeds(properties.getOrDefault("seeds", "127.0.0.1:7400").split(","))
            .deadline(Duration.ofSeconds(30));
    if (properties.containsKey("ca")) {
      builder.tls(Path.of(properties.get("ca"))).tokenFile(Path.of(properties.get("token")));
    }
    return builder.build();
  }

  /** Returns {@code resumeSession}, or its predecessor in release 3. */
  private static Function<String, Session> parserOf(Capstan client) {
    try {
      Method resume = Capstan.class.getMethod("resumeSession", String[].class);
      return cookie -> {
        try {
          return (Session) resume.invoke(client, (Object) new String[] {cookie});
        } catch (ReflectiveOperationException e) {
          throw new IllegalStateException("cannot resume a session: " + e.getCause(), e);
        }
      };
    } catch (NoSuchMethodException e) {
      return Session::parse;
    }
  }

  /** Writes a row in a new session, so that even the user's first get has a floor. */
  private CompletableFuture<Void> signUp(int user) {
    Session session = client.newSession();
    byte[] name = ("user:" + user).getBytes(US_ASCII);
    return rows.in(session)
        .async()
        .put(name, name)
        .thenRun(() -> cookies.set(user, session.text()));
  }

  @Override
  protected byte @Nullable [] read(byte[] key) {
    return asOwnerOf(key, own -> own.get(key)).orElse(null);
  }

  @Override
  protected void write(byte[] key, byte[] value) {
    var unused = asOwnerOf(key, own -> own.put(key, value));
  }

  private <T> T asOwnerOf(byte[] key, Function<Keyspace<byte[], byte[]>, T> call) {
    int user = Math.floorMod(Arrays.hashCode(key), cookies.length());
    Session session = parser.apply(cookies.get(user));
    T result = call.apply(rows.in(session));
    cookies.set(user, session.text());
    return result;
  }

  @Override
  public void close() {
    client.close();
  }
}

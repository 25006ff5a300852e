package shop;

import io.capstan.Capstan;
import io.capstan.Keyspace;
import io.capstan.Session;
import java.time.Duration;
import java.util.Map;

/**
 * A cache in front of a slow database, shared by the processes of a web service. Each user's
 * session token is carried in a cookie, so the user never sees older data than before, whichever
 * process serves the request.
 */
public final class ProfileCache {
  private final Capstan client;
  private final Keyspace<String, String> profiles;
  private final Map<String, String> database;

  public ProfileCache(Capstan client, Map<String, String> database) {
    this.client = client;
    this.profiles = client.keyspace("eventual");
    this.database = database;
  }

  /** The response to one request, and the cookie for the next. */
  public record Page(String profile, String cookie) {}

  /**
   * Returns a user's profile.
   *
   * @param cookie the cookie from the previous response, or null for the user's first request
   */
  public Page show(String user, String cookie) {
    Session session = cookie == null ? client.newSession() : Session.parse(cookie);
    String profile = profiles.in(session).getOrLoad(user, database::get, Duration.ofHours(1));
    return new Page(profile, session.text());
  }

  public Page change(String user, String profile, String cookie) {
    database.put(user, profile);
    Session session = cookie == null ? client.newSession() : Session.parse(cookie);
    profiles.in(session).put(user, profile, Duration.ofHours(1));
    return new Page(profile, session.text());
  }
}

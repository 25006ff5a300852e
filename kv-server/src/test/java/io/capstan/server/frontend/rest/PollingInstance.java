package io.capstan.server.frontend.rest;

import com.google.gson.JsonObject;
import io.capstan.server.frontend.rest.ApiClient.Reply;
import io.capstan.server.testing.Await;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;

/**
 * An instance of the consumer {@code worker} that uses the HTTP API.
 *
 * @param options further fields of every poll, each with a leading comma, in which ' stands for "
 */
public record PollingInstance(ApiClient api, String source, int number, String options) {
  /** The response to a poll. */
  public record Polled(JsonObject json) {
    public boolean active() {
      return json.get("active").getAsBoolean();
    }

    public List<String> column(String field) {
      return ApiClient.column(json, "changes", field);
    }

    public List<String> keys() {
      return column("key");
    }

    public String position() {
      return json.get("position").getAsString();
    }

    /** Returns the step that commits the changes. */
    public String advance() {
      return "{'op':'advance','position':'" + position() + "'}";
    }
  }

  public String id() {
    return "%032x".formatted(number);
  }

  /** Sends a poll with further fields, which have the form of the options. */
  public Reply send(String fields, String... headers) {
    return post(
        "poll", "ConsumerPoll", "{'instance':'" + id() + "'" + options + fields + "}", headers);
  }

  /** Polls without waiting. */
  public Polled poll(int limit) {
    return new Polled(send(",'wait':'0s','limit':" + limit).expect(200).json());
  }

  /** Polls until there are changes. */
  public Polled next(int limit) {
    AtomicReference<Polled> latest = new AtomicReference<>();
    Await.until(
        "a poll has changes",
        () -> {
          Polled polled = new Polled(send(",'limit':" + limit).expect(200).json());
          latest.set(polled);
          return !polled.keys().isEmpty();
        });
    return Objects.requireNonNull(latest.get());
  }

  public Reply commit(Polled polled) {
    return api.transact(source, polled.advance());
  }

  /** Commits polls until they have had a number of changes, and returns one field of each. */
  public List<String> take(int changes, int limit, String field) {
    List<String> taken = new ArrayList<>();
    while (taken.size() < changes) {
      Polled polled = next(Math.min(limit, changes - taken.size()));
      commit(polled).expect(200);
      taken.addAll(polled.column(field));
    }
    return taken;
  }

  public Reply fail(Polled polled, String error) {
    return post(
        "failure",
        "ConsumerFailure",
        "{'position':'%s','error':'%s'}".formatted(polled.position(), error));
  }

  public Reply leave() {
    return post("leave", "ConsumerLeave", "{'instance':'" + id() + "'}");
  }

  private Reply post(String action, String schema, String body, String... headers) {
    String json = body.replace('\'', '"');
    Reply reply =
        api.send("POST " + source + "/consumers/worker/" + action + "?timeout=30s", json, headers);
    if (reply.status() == 200) {
      OpenApi.check(schema, json);
    }
    return reply;
  }
}

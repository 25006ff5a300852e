package io.capstan.server.frontend.rest.watch;

import com.google.protobuf.ByteString;
import io.capstan.server.frontend.http.WebRequest;
import io.capstan.server.frontend.http.WebResponse;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The adaptation of a watch's transient refusals to the HTML standard's {@code EventSource}. That
 * client stops permanently at any status but 200, whereas it reconnects when a stream ends.
 */
public final class EventSources {
  private static final Pattern WATCH = Pattern.compile("/v1/keyspaces/[^/]+/watch");
  private static final Set<Integer> TRANSIENT = Set.of(429, 503, 504);

  private EventSources() {}

  /** Turns a transient refusal of an EventSource into a stream of one {@code failure} event. */
  public static WebResponse adapt(WebRequest request, WebResponse response) {
    if (!TRANSIENT.contains(response.status()) || !isEventSource(request)) {
      return response;
    }
    long retryMillis = 1000 * Long.parseLong(response.headers().getOrDefault("Retry-After", "1"));
    // By the standard, an event without an id would clear the id with which the client resumes.
    String id = request.header("Last-Event-ID");
    ByteString event =
        ByteString.copyFromUtf8("retry: " + retryMillis + "\nevent: failure\ndata: ")
            .concat(response.body())
            .concat(ByteString.copyFromUtf8(id.isEmpty() ? "\n" : "id: " + id + "\n\n"));
    return new WebResponse(200, WatchRoute.HEADERS, event, Optional.empty(), response.failure());
  }

  /**
   * Recognizes the two headers that the standard implies. Accept alone is not enough: clients that
   * are generated from the OpenAPI document send it too, and rely on the status.
   */
  private static boolean isEventSource(WebRequest request) {
    return request.method().equals("GET")
        && WATCH.matcher(request.rawPath()).matches()
        && request.header("Accept").equalsIgnoreCase("text/event-stream")
        && request.header("Cache-Control").equalsIgnoreCase("no-cache");
  }
}

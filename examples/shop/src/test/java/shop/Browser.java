package shop;

import static org.assertj.core.api.Assertions.assertThat;

import com.jayway.jsonpath.JsonPath;
import java.io.IOException;
import java.net.CookieManager;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.Map;
import org.springframework.context.ApplicationContext;

/** One customer's cookies, which go to every instance of the shop, as behind a load balancer. */
final class Browser {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private final CookieManager cookies = new CookieManager();

  record Response(int status, String body) {
    Response expect(int wanted) {
      assertThat(status).as(body).isEqualTo(wanted);
      return this;
    }

    Object json(String path) {
      return JsonPath.read(expect(200).body(), path);
    }
  }

  /** Returns a browser that keeps the current cookies, whatever happens to this one's. */
  Browser copy() {
    Browser copy = new Browser();
    var store = cookies.getCookieStore();
    store
        .getURIs()
        .forEach(uri ->
            store.get(uri).forEach(cookie -> copy.cookies.getCookieStore().add(uri, cookie)));
    return copy;
  }

  Response get(ApplicationContext shop, String path) {
    return send(shop, "GET", path, "");
  }

  Response put(ApplicationContext shop, String path, String json) {
    return send(shop, "PUT", path, json);
  }

  Response post(ApplicationContext shop, String path) {
    return send(shop, "POST", path, "");
  }

  Response delete(ApplicationContext shop, String path) {
    return send(shop, "DELETE", path, "");
  }

  /** Returns the first line of the live orders that starts with the prefix, without it. */
  static String live(ApplicationContext shop, String lastId, String prefix) {
    HttpRequest request =
        HttpRequest.newBuilder(uri(shop, "/api/live-orders"))
            .header("Last-Event-ID", lastId)
            .build();
    try (var lines = HTTP.sendAsync(request, BodyHandlers.ofLines()).join().body()) {
      return lines
          .map(line -> line.replaceFirst(": ?", ":")) // the space is optional
          .filter(line -> line.startsWith(prefix))
          .findFirst()
          .orElseThrow()
          .substring(prefix.length());
    }
  }

  private static URI uri(ApplicationContext shop, String path) {
    return URI.create(
        "http://127.0.0.1:" + shop.getEnvironment().getProperty("local.server.port") + path);
  }

  private Response send(ApplicationContext shop, String method, String path, String json) {
    URI uri = uri(shop, path);
    try {
      HttpRequest request =
          HttpRequest.newBuilder(uri)
              .method(method, BodyPublishers.ofString(json))
              .header("Content-Type", "application/json")
              .header(
                  "Cookie",
                  String.join("; ", cookies.get(uri, Map.of()).getOrDefault("Cookie", List.of())))
              .build();
      HttpResponse<String> response = HTTP.send(request, BodyHandlers.ofString());
      cookies.put(uri, response.headers().map());
      return new Response(response.statusCode(), response.body());
    } catch (IOException | InterruptedException e) {
      throw new AssertionError(method + " " + uri, e);
    }
  }
}

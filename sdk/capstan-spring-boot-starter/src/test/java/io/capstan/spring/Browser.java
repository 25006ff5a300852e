package io.capstan.spring;

import java.net.HttpCookie;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.context.ConfigurableApplicationContext;

/** An HTTP client with a cookie jar that tests can edit. */
final class Browser {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  final Map<String, String> cookies = new ConcurrentHashMap<>();

  HttpResponse<String> get(
      ConfigurableApplicationContext instance, String path, String... headers) {
    return send("GET", instance, path, headers);
  }

  HttpResponse<String> post(ConfigurableApplicationContext instance, String path) {
    return send("POST", instance, path);
  }

  void logIn(ConfigurableApplicationContext instance) {
    post(instance, "/login?username=user&password=secret");
  }

  Browser copy() {
    Browser copy = new Browser();
    copy.cookies.putAll(cookies);
    return copy;
  }

  private HttpResponse<String> send(
      String method, ConfigurableApplicationContext instance, String path, String... headers) {
    URI uri =
        URI.create(
            "http://127.0.0.1:"
                + instance.getEnvironment().getProperty("local.server.port")
                + path);
    var request = HttpRequest.newBuilder(uri).method(method, HttpRequest.BodyPublishers.noBody());
    cookies.forEach((name, value) -> request.header("Cookie", name + "=" + value));
    if (headers.length > 0) {
      request.headers(headers);
    }
    var response = HTTP.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()).join();
    for (String header : response.headers().allValues("Set-Cookie")) {
      HttpCookie cookie = HttpCookie.parse(header).get(0);
      cookies.compute(
          cookie.getName(), (name, old) -> cookie.hasExpired() ? null : cookie.getValue());
    }
    return response;
  }
}

package io.capstan.spring;

import io.capstan.Capstan;
import io.capstan.Failure;
import io.capstan.RefusedException;
import io.capstan.Session;
import jakarta.servlet.http.Cookie;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpHeaders;
import org.springframework.http.ResponseCookie;
import org.springframework.util.StringUtils;
import org.springframework.web.util.WebUtils;

/**
 * The session token of one HTTP request and its response. Thread-safe.
 *
 * <p>A browser keeps the cookie that it received last. Safe methods, such as GET, therefore set a
 * separate cookie, so that a slow read cannot erase the token of a concurrent write. A cookie per
 * response would also cover concurrent writes, but a burst would exceed the server's header limit
 * and lock the user out.
 */
final class TokenExchange {
  private static final Log LOG = LogFactory.getLog(SessionTokenFilter.class);
  private static final String HEADER = "Capstan-Session";
  private static final String REJECTED_HEADER = "Capstan-Session-Rejected";
  private static final Set<String> SAFE_METHODS = Set.of("GET", "HEAD", "OPTIONS");

  /** Two copies fit nginx's 4 KiB of response headers, and three Tomcat's 8 KiB in a request. */
  private static final int LENGTH_MAX = 1600;

  private final Capstan client;
  private final HttpServletRequest request;
  private final List<String> cookieNames;
  private final String ownCookie;
  private final Set<String> rejectedCookies = new HashSet<>();
  private @Nullable Failure rejection;
  private @Nullable Session session;
  private String received = "";
  private String sent = "";

  TokenExchange(Capstan client, String cookieName, HttpServletRequest request) {
    this.client = client;
    this.request = request;
    this.cookieNames = List.of(cookieName + ".r", cookieName + ".w");
    this.ownCookie = cookieNames.get(SAFE_METHODS.contains(request.getMethod()) ? 0 : 1);
  }

  synchronized Session session() {
    if (session == null) {
      session = client.resumeSession(usableTokens().toArray(String[]::new));
      received = session.text();
    }
    return session;
  }

  private List<String> usableTokens() {
    List<String> tokens = new ArrayList<>();
    for (String header : Collections.list(request.getHeaders(HEADER))) {
      Stream.of(StringUtils.tokenizeToStringArray(header, ","))
          .filter(this::accept)
          .forEach(tokens::add);
    }
    for (String name : cookieNames) {
      Cookie cookie = WebUtils.getCookie(request, name);
      if (cookie != null && accept(cookie.getValue())) {
        tokens.add(cookie.getValue());
      } else if (cookie != null) {
        rejectedCookies.add(name);
      }
    }
    return tokens;
  }

  private boolean accept(String token) {
    try {
      client.resumeSession(token);
      return true;
    } catch (RefusedException e) {
      if (rejection == null) {
        LOG.warn("Ignoring a session token (" + e.failure() + "); its user may read older data");
      }
      rejection = e.failure();
      return false;
    }
  }

  /** Updates the response's headers, if the application has used the session. */
  synchronized void writeTo(HttpServletResponse response) {
    if (session == null || response.isCommitted()) {
      return;
    }
    String current = session.text();
    if (current.equals(sent) && response.containsHeader(HEADER)) {
      return;
    }
    sent = current;
    String token = session.text(LENGTH_MAX);
    response.setHeader(HEADER, token);
    if (rejection != null) {
      response.setHeader(REJECTED_HEADER, rejection.name());
      rejectedCookies.forEach(name -> setCookie(response, name, token));
    }
    if (!current.equals(received)) {
      setCookie(response, ownCookie, token);
    }
  }

  /** Sets a cookie, replacing an earlier value in the same response. */
  private void setCookie(HttpServletResponse response, String name, String token) {
    String path = request.getContextPath();
    ResponseCookie cookie =
        ResponseCookie.from(name, token)
            .path(path.isEmpty() ? "/" : path)
            .httpOnly(true)
            .secure(request.isSecure())
            .sameSite("Lax")
            .build();
    List<String> others =
        response.getHeaders(HttpHeaders.SET_COOKIE).stream()
            .filter(header -> !header.startsWith(name + "="))
            .toList();
    response.setHeader(HttpHeaders.SET_COOKIE, cookie.toString());
    others.forEach(header -> response.addHeader(HttpHeaders.SET_COOKIE, header));
  }
}

package io.capstan.spring;

import io.capstan.Capstan;
import io.capstan.Session;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.function.Supplier;
import org.springframework.http.ResponseCookie;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.context.request.RequestContextHolder;

/**
 * A servlet filter that carries each user's {@link Session} in cookies and in the {@code
 * Capstan-Session} header, so that users read their own writes on every instance. A controller
 * receives the session as a parameter, and other code calls {@link #currentSession}.
 */
public final class SessionTokenFilter implements Filter {
  private static final String ATTRIBUTE = TokenExchange.class.getName();

  private final Supplier<Capstan> client;
  private final String cookieName;

  SessionTokenFilter(Supplier<Capstan> client, String cookieName) {
    this.client = client;
    this.cookieName = ResponseCookie.from(cookieName).build().getName(); // validates the name
  }

  /**
   * Returns the session of the HTTP request that this thread is handling. It may be passed to other
   * threads. The user's next request sees what the session did before the response was committed.
   *
   * @throws IllegalStateException if this thread has no request, or the filter is disabled
   */
  public static Session currentSession() {
    return session(RequestContextHolder.currentRequestAttributes());
  }

  static Session session(RequestAttributes request) {
    if (request.getAttribute(ATTRIBUTE, RequestAttributes.SCOPE_REQUEST)
        instanceof TokenExchange exchange) {
      return exchange.session();
    }
    throw new IllegalStateException(
        "this request did not pass SessionTokenFilter; check capstan.session-token.enabled");
  }

  @Override
  public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
      throws IOException, ServletException {
    TokenExchange exchange = exchange((HttpServletRequest) request);
    HttpServletResponse http = (HttpServletResponse) response;
    try {
      chain.doFilter(request, new BeforeCommitResponse(http, () -> exchange.writeTo(http)));
    } finally {
      if (!request.isAsyncStarted()) { // otherwise, another thread may be using the response
        exchange.writeTo(http);
      }
    }
  }

  /** Returns the state that a request shares with its asynchronous and error dispatches. */
  private TokenExchange exchange(HttpServletRequest request) {
    if (request.getAttribute(ATTRIBUTE) instanceof TokenExchange earlier) {
      return earlier;
    }
    TokenExchange exchange = new TokenExchange(client.get(), cookieName, request);
    request.setAttribute(ATTRIBUTE, exchange);
    return exchange;
  }
}

package io.capstan.spring.session;

import io.capstan.UnavailableException;
import jakarta.servlet.http.Cookie;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.web.servlet.FlashMap;
import org.springframework.web.servlet.support.SessionFlashMapManager;
import org.springframework.web.util.WebUtils;

/** Flash attributes that load the session only while a cookie indicates that it has some. */
final class LazyFlashMaps extends SessionFlashMapManager {
  private static final String MARKER = "CAPSTAN_FLASH";

  LazyFlashMaps(int timeoutSeconds) {
    setFlashMapTimeout(timeoutSeconds);
  }

  @Override
  protected @Nullable List<FlashMap> retrieveFlashMaps(HttpServletRequest request) {
    if (WebUtils.getCookie(request, MARKER) == null && request.getAttribute(MARKER) == null) {
      return null;
    }
    try {
      return super.retrieveFlashMaps(request);
    } catch (UnavailableException e) {
      logger.warn("Continuing without flash attributes: " + e.getMessage());
      return null;
    }
  }

  /** Marks the request, which is about to update the flash maps and must see the existing ones. */
  @Override
  protected Object getFlashMapsMutex(HttpServletRequest request) {
    request.setAttribute(MARKER, true);
    return super.getFlashMapsMutex(request);
  }

  @Override
  protected void updateFlashMaps(
      List<FlashMap> maps, HttpServletRequest request, HttpServletResponse response) {
    super.updateFlashMaps(maps, request, response);
    Cookie cookie = new Cookie(MARKER, "1");
    cookie.setPath(request.getContextPath().isEmpty() ? "/" : request.getContextPath());
    cookie.setHttpOnly(true);
    cookie.setSecure(request.isSecure());
    cookie.setMaxAge(maps.isEmpty() ? 0 : getFlashMapTimeout());
    response.addCookie(cookie);
  }
}

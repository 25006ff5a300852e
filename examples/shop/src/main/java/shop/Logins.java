package shop;

import static org.springframework.http.HttpStatus.BAD_REQUEST;
import static org.springframework.http.HttpStatus.UNAUTHORIZED;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpSession;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

/**
 * Logins, in ordinary HTTP sessions. The starter keeps them at STRONG, so a logout takes effect on
 * every instance at once. A real shop would check a password, with Spring Security.
 */
@RestController
class Logins {
  record Login(@Nullable String customer) {}

  private static final String CUSTOMER = "customer";

  @GetMapping("/api/login")
  Login current(HttpServletRequest request) {
    return new Login(customer(request));
  }

  @PutMapping("/api/login")
  void logIn(@RequestBody Login login, HttpServletRequest request) {
    String name = login.customer();
    if (name == null || name.isBlank() || name.length() > 60) {
      throw new ResponseStatusException(BAD_REQUEST, "Enter a name of 1 to 60 characters.");
    }
    logOut(request); // a login always gets a new session id
    request.getSession().setAttribute(CUSTOMER, name.strip());
  }

  @DeleteMapping("/api/login")
  void logOut(HttpServletRequest request) {
    HttpSession session = request.getSession(false);
    if (session != null) {
      session.invalidate();
    }
  }

  static String customer(HttpServletRequest request) {
    HttpSession session = request.getSession(false);
    if (session != null && session.getAttribute(CUSTOMER) instanceof String name) {
      return name;
    }
    throw new ResponseStatusException(UNAUTHORIZED, "Please log in first.");
  }
}

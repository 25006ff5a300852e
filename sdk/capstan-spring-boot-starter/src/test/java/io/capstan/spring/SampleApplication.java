package io.capstan.spring;

import io.capstan.Capstan;
import io.capstan.Keyspace;
import io.capstan.KeyspaceSpec;
import io.capstan.Level;
import io.capstan.Quorum;
import io.capstan.Session;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import java.security.Principal;
import java.time.Instant;
import java.util.Collections;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.stereotype.Service;
import org.springframework.ui.Model;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.servlet.mvc.support.RedirectAttributes;
import org.springframework.web.servlet.view.RedirectView;

/** An application that uses every feature of the starter. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
@EnableCaching
class SampleApplication {
  record Product(String displayName, Instant added) {}

  @Bean
  KeyspaceSpec notes() {
    return KeyspaceSpec.strong("notes");
  }

  @Bean
  KeyspaceSpec views() {
    return KeyspaceSpec.eventual("views");
  }

  @Bean
  SecurityFilterChain security(HttpSecurity http) throws Exception {
    return http.authorizeHttpRequests(
            rules -> rules.requestMatchers("/me").authenticated().anyRequest().permitAll())
        .csrf(csrf -> csrf.disable())
        .formLogin(Customizer.withDefaults())
        .build();
  }

  @Service
  static class Catalog {
    @Cacheable(cacheNames = "catalog", key = "#id")
    public Optional<Product> find(String id, Supplier<Optional<Product>> source) {
      return source.get();
    }

    @Cacheable(cacheNames = "catalog", key = "#id", sync = true)
    public String findOnce(String id, Supplier<String> source) {
      return source.get();
    }

    @Cacheable(cacheNames = "catalog", key = "#id")
    public CompletableFuture<String> findAsync(String id, @Nullable String value) {
      return CompletableFuture.completedFuture(value);
    }
  }

  @RestController
  static class Routes {
    private final Keyspace<String, String> notes;
    private final Keyspace<String, String> views;

    Routes(Capstan client) {
      notes = client.keyspace("notes");
      views = client.keyspace("views").at(Level.EVENTUAL).waitingFor(Quorum.ONE);
      views.exists("the keyspace exists before any bean uses it");
    }

    @RequestMapping("/me")
    String me(Principal user) {
      return user.getName();
    }

    @RequestMapping("/browse")
    String browse() {
      return views.get("absent").orElse("browsing");
    }

    @RequestMapping("/set")
    String set(HttpSession session, @RequestParam String name) {
      session.setAttribute(name, name);
      return "set";
    }

    @RequestMapping("/count")
    long count(HttpSession session) {
      return Collections.list(session.getAttributeNames()).stream()
          .filter(name -> name.startsWith("a"))
          .count();
    }

    @RequestMapping("/flash")
    RedirectView flash(RedirectAttributes attributes) {
      attributes.addFlashAttribute("message", "saved");
      return new RedirectView("/message");
    }

    @RequestMapping("/message")
    String message(Model model) {
      return String.valueOf(model.getAttribute("message"));
    }

    @RequestMapping("/token")
    String token(Session session) {
      return session.text();
    }

    @RequestMapping("/view")
    String view(Session session) {
      views.in(session).put("page", "1");
      return session.text();
    }

    @RequestMapping("/async")
    Callable<String> async() {
      return () -> write(SessionTokenFilter.currentSession());
    }

    @RequestMapping("/write")
    String write(Session session) {
      notes.in(session).put("note", "text");
      notes.put("token", session.text());
      return session.text();
    }

    @RequestMapping("/commit")
    void commit(Session session, @RequestParam String by, HttpServletResponse response)
        throws IOException {
      if (by.equals("writer")) {
        write(session);
        response.getWriter().println();
      }
      write(session);
      switch (by) {
        case "writer" -> response.getWriter().print("x".repeat(100_000));
        case "stream" -> response.getOutputStream().write(new byte[100_000]);
        case "flush" -> response.flushBuffer();
        case "redirect" -> response.sendRedirect("/");
        case "error" -> response.sendError(409);
        case "exception" -> throw new IllegalStateException("expected by the test");
        default -> response.setStatus(204);
      }
    }
  }
}

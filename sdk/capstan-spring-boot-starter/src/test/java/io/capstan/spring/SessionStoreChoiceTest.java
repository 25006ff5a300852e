package io.capstan.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.session.MapSessionRepository;
import org.springframework.session.SessionRepository;
import org.springframework.session.config.annotation.web.http.EnableSpringHttpSession;

@Tag("slow")
class SessionStoreChoiceTest {
  private static final String CAPSTAN = "stored in Capstan's keyspace 'spring-sessions'";

  private ClassLoader classes = getClass().getClassLoader();

  @EnableAutoConfiguration
  static class Plain {}

  @EnableAutoConfiguration
  @EnableSpringHttpSession
  static class OwnRepository {
    @Bean
    MapSessionRepository sessionRepository() {
      return new MapSessionRepository(new ConcurrentHashMap<>());
    }
  }

  @Test
  void capstanIsTheDefault() {
    assertChoice(CAPSTAN, Plain.class, "--spring.session.timeout=5m");
  }

  @Test
  void theApplicationsRepositoryWins() {
    assertChoice("stored in MapSessionRepository, not in Capstan", OwnRepository.class);
  }

  @Test
  void anotherStoresPropertyWins() {
    assertChoice(
        "spring.session.jdbc.* is set", Plain.class, "--spring.session.jdbc.tableName=LOGINS");
  }

  @Test
  void anotherModuleWinsUnlessAPropertyChoosesCapstan(@TempDir Path module) throws IOException {
    Path folder = Files.createDirectories(module.resolve("org/springframework/session/data/mongo"));
    Files.createFile(folder.resolve("MongoIndexedSessionRepository.class"));
    try (var withModule = new URLClassLoader(new URL[] {module.toUri().toURL()}, classes)) {
      classes = withModule;
      assertChoice("MongoIndexedSessionRepository is on the class path", Plain.class);
      assertChoice(CAPSTAN, Plain.class, "--capstan.http-session.enabled=true");
    }
  }

  private void assertChoice(String expected, Class<?> application, String... arguments) {
    var log = new ListAppender<ILoggingEvent>();
    log.start();
    var logger = (Logger) LoggerFactory.getLogger("io.capstan.spring.session.StoreChoice");
    try (var context =
        new SpringApplicationBuilder(new DefaultResourceLoader(classes), application)
            .properties(
                "capstan.startup-timeout=0",
                "capstan.seeds=" + Applications.CLUSTER.seeds().get(0),
                "logging.level." + logger.getName() + "=info",
                "server.address=127.0.0.1",
                "server.port=0",
                "server.shutdown=immediate")
            .initializers(starting -> logger.addAppender(log))
            .run(arguments)) {
      List<String> lines = log.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
      assertTrue(lines.size() == 1 && lines.get(0).contains(expected), lines::toString);
      assertEquals(
          expected.equals(CAPSTAN),
          context.getBeansOfType(SessionRepository.class).values().stream()
              .anyMatch(bean -> bean.getClass().getName().startsWith("io.capstan.")));
    } finally {
      logger.detachAppender(log);
    }
  }
}

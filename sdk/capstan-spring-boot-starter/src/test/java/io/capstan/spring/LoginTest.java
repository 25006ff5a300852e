package io.capstan.spring;

import static io.capstan.spring.Applications.FIRST;
import static io.capstan.spring.Applications.SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.test.TestCluster;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** HTTP sessions through Tomcat and Spring Security. */
@Tag("slow")
class LoginTest {
  private final Browser browser = new Browser();

  @Test
  void instancesShareALoginAndItsLogout() {
    browser.get(FIRST, "/set?name=a");
    Browser beforeLogin = browser.copy();
    browser.logIn(FIRST);
    assertEquals(Set.of("LOGIN"), browser.cookies.keySet());
    assertEquals("user", browser.get(SECOND, "/me").body());
    assertEquals("1", browser.get(SECOND, "/count").body());
    assertEquals(302, beforeLogin.get(SECOND, "/me").statusCode());
    browser.copy().post(SECOND, "/logout");
    assertEquals(302, browser.get(FIRST, "/me").statusCode());
  }

  @Test
  void aUserCanBeLoggedOutEverywhere() {
    browser.logIn(FIRST);
    assertEquals(200, browser.get(FIRST, "/me").statusCode());
    var sessions = SessionRepositoryTest.repository(SECOND);
    sessions.findByPrincipalName("user").keySet().forEach(sessions::deleteById);
    assertEquals(302, browser.get(FIRST, "/me").statusCode());
  }

  @Test
  void aHundredParallelRequestsOfOneLoginSucceed() {
    browser.logIn(FIRST);
    long before = sessionRequests();
    Applications.inParallel(
        100,
        i ->
            assertEquals(
                "set", browser.post(i % 2 == 0 ? FIRST : SECOND, "/set?name=a" + i).body()));
    assertTrue(sessionRequests() - before <= 400);
    assertEquals("100", browser.get(FIRST, "/count").body());
  }

  @Test
  void aFlashAttributeIsShownOnce() {
    browser.post(FIRST, "/flash");
    assertEquals("saved", browser.get(SECOND, "/message").body());
    assertEquals(Set.of("LOGIN"), browser.cookies.keySet());
    assertEquals("null", browser.get(FIRST, "/message").body());
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void withoutAMajorityAnInstanceStartsAndServesRequestsThatNeedNoSession() throws Exception {
    try (TestCluster cluster = TestCluster.start(3)) {
      try (var instance = Applications.start(cluster)) {
        browser.logIn(instance);
        cluster.kill("n1");
        assertEquals("user", browser.get(instance, "/me").body());
      }
      cluster.kill("n2");
      try (var instance = Applications.start(cluster, "--capstan.deadline=5s")) {
        assertEquals("browsing", browser.get(instance, "/browse").body());
        assertEquals(404, browser.get(instance, "/absent").statusCode());
        assertEquals(0, Applications.requests(instance, "spring-sessions"));
        assertEquals(500, browser.get(instance, "/me").statusCode());
        assertTrue(Applications.health(instance).startsWith("UP"));
      }
    }
  }

  private static long sessionRequests() {
    return Applications.requests(FIRST, "spring-sessions")
        + Applications.requests(SECOND, "spring-sessions");
  }
}

package io.capstan.client.routing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

/** Tests the error of a client to which no seed returns the view. Nothing is sent. */
class ViewFailuresTest {
  private static final String DOWN = "down.test:7400";
  private static final String UP = "up.test:7400";

  private static CapstanException errorWith(Failure code, String message) {
    var views =
        new ClusterViews(
            List.of(UP, DOWN),
            new Locality(""),
            address ->
                CompletableFuture.failedFuture(
                    address.equals(DOWN)
                        ? CapstanException.of(Failure.UNAVAILABLE, "Connection refused")
                        : CapstanException.of(code, message)),
            view -> {});
    return GrpcErrors.fromStatus(assertThrows(CompletionException.class, views.refresh()::join));
  }

  @Test
  void aSeedThatIsDownDoesNotHideTheErrorOfAnother() {
    String tls = errorWith(Failure.OUTCOME_UNKNOWN, "Network closed for unknown reason").toString();
    assertTrue(tls.contains(UP + ": the node may require TLS"), tls);
    String port = errorWith(Failure.VERSION_UNSUPPORTED, "Method not found").toString();
    assertTrue(port.contains(UP + ": this is not the client port"), port);
    assertEquals(Failure.UNAUTHENTICATED, errorWith(Failure.UNAUTHENTICATED, "unknown").failure());
  }

  @Test
  void aSeedThatIsDownDoesNotHideThatAnotherIsRunning() {
    String starting = errorWith(Failure.UNAVAILABLE, "no shards yet").toString();
    assertTrue(starting.contains(UP + ": no shards yet"), starting);
    for (CapstanException down :
        List.of(
            CapstanException.of(Failure.DEADLINE_EXCEEDED, "no answer in time"),
            CapstanException.of(Failure.UNAVAILABLE, "No route to host"),
            CapstanException.of(Failure.UNAVAILABLE, "unknown host down.test"))) {
      var errors = List.of(CapstanException.of(Failure.UNAVAILABLE, "no shards yet"), down);
      String error = new ViewFailures(List.of(UP, DOWN), errors).summary(false).toString();
      assertTrue(error.contains(UP + ": no shards yet"), error);
    }
  }

  @Test
  void aProxyOfTheJvmIsNamed() {
    assertFalse(errorWith(Failure.UNAVAILABLE, "403").toString().contains("proxy"));
    System.setProperty("https.proxyHost", "127.0.0.1");
    try {
      String error = errorWith(Failure.UNAVAILABLE, "403").toString();
      assertTrue(error.contains("https.proxyHost") && error.contains("http.nonProxyHosts"), error);
    } finally {
      System.clearProperty("https.proxyHost");
    }
  }
}

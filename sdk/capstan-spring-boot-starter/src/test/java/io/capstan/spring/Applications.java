package io.capstan.spring;

import io.capstan.test.TestCluster;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;

/** A node and two instances of {@link SampleApplication}, which all tests of this JVM share. */
final class Applications {
  static final TestCluster CLUSTER = TestCluster.start(1);
  static final ConfigurableApplicationContext FIRST = start(CLUSTER);
  static final ConfigurableApplicationContext SECOND = start(CLUSTER, "--capstan.seeds-only=true");

  private Applications() {}

  static ConfigurableApplicationContext start(TestCluster cluster, String... arguments) {
    return new SpringApplicationBuilder(SampleApplication.class)
        .properties(
            "capstan.seeds=" + String.join(",", cluster.seeds()),
            "capstan.deadline=60s",
            "capstan.startup-timeout=120s",
            "capstan.health.timeout=60s",
            "capstan.cache.ttls.shortLived=20m",
            "server.address=127.0.0.1",
            "server.port=0",
            "server.shutdown=immediate",
            "server.servlet.session.timeout=2700",
            "server.servlet.session.cookie.name=LOGIN",
            "spring.security.user.password=secret",
            "spring.jackson.property-naming-strategy=SNAKE_CASE")
        .run(arguments);
  }

  /** Returns the number of requests that an instance has made to a keyspace. */
  static long requests(ConfigurableApplicationContext instance, String keyspace) {
    return instance
        .getBean(MeterRegistry.class)
        .find("capstan.client.requests")
        .tag("keyspace", keyspace)
        .timers()
        .stream()
        .mapToLong(timer -> timer.count())
        .sum();
  }

  /** Uses reflection, because the indicator's type depends on the version of Spring Boot. */
  static String health(ConfigurableApplicationContext instance)
      throws ReflectiveOperationException {
    Object indicator = instance.getBean("capstanHealthIndicator");
    return indicator.getClass().getInterfaces()[0].getMethod("health").invoke(indicator).toString();
  }

  static void inParallel(int threads, IntConsumer task) {
    ExecutorService pool = Executors.newFixedThreadPool(threads);
    try {
      IntStream.range(0, threads)
          .mapToObj(i -> CompletableFuture.runAsync(() -> task.accept(i), pool))
          .toList()
          .forEach(CompletableFuture::join);
    } finally {
      pool.shutdownNow();
    }
  }
}

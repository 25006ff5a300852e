package io.capstan.jepsen.store.capstan;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.capstan.runtime.Threads;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The subprocess that runs all clients of one lane on a {@link Library}. Thread-safe.
 *
 * <p>Each input line is a JSON object with the number of a {@code client}, an {@code op} and its
 * arguments. A client has one request in flight. Each output line has the {@code client}, a {@code
 * type} ({@code ok}, {@code fail}, {@code info} or {@code crash}), and a {@code value} or an {@code
 * error}. The subprocess exits at the end of its input.
 */
final class Driver implements AutoCloseable {
  private static final ObjectMapper JSON = new ObjectMapper();

  /** Far longer than any call's timeout, so only a library that hangs exceeds it. */
  private static final int REPLY_MAX_SECONDS = 180;

  private final Library library;
  private final Process process;
  private final AtomicInteger clients = new AtomicInteger();
  private final Map<Integer, CompletableFuture<JsonNode>> pending = new ConcurrentHashMap<>();

  private Driver(Library library, Process process) {
    this.library = library;
    this.process = process;
  }

  static Driver start(Library library) {
    try {
      ProcessBuilder builder = new ProcessBuilder(library.command());
      Driver driver =
          new Driver(library, builder.redirectError(ProcessBuilder.Redirect.INHERIT).start());
      Threads.daemon("jepsen-driver", driver::readReplies).start();
      return driver;
    } catch (IOException e) {
      throw new UncheckedIOException("cannot start the driver of " + library, e);
    }
  }

  int newClient() {
    return clients.getAndIncrement();
  }

  /**
   * Sends a request and blocks for its reply.
   *
   * @throws IllegalStateException if the driver exited or hangs, or if the library threw an
   *     exception that is not one of its documented errors
   */
  JsonNode call(int client, Map<String, ?> request) {
    ObjectNode line = JSON.valueToTree(request);
    CompletableFuture<JsonNode> future = new CompletableFuture<>();
    pending.put(client, future);
    try {
      send(line.put("client", client));
      JsonNode reply = future.get(REPLY_MAX_SECONDS, TimeUnit.SECONDS);
      if (reply.path("type").asText().equals("crash")) {
        throw new IllegalStateException(
            "%s crashed on %s: %s".formatted(library, line, reply.path("error").asText()));
      }
      return reply;
    } catch (IOException | ExecutionException | TimeoutException e) {
      throw new IllegalStateException("the driver of " + library + " did not answer " + line, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for " + library, e);
    }
  }

  private synchronized void send(JsonNode line) throws IOException {
    process.getOutputStream().write((line + "\n").getBytes(UTF_8));
    process.getOutputStream().flush();
  }

  private void readReplies() {
    IOException end = new IOException("the driver exited; see its messages above");
    try (BufferedReader lines = process.inputReader(UTF_8)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        JsonNode reply = JSON.readTree(line);
        CompletableFuture<JsonNode> future = pending.remove(reply.path("client").asInt());
        if (future != null) {
          future.complete(reply);
        }
      }
    } catch (IOException e) {
      end = e;
    }
    close(); // Later requests then fail when they are sent.
    for (CompletableFuture<JsonNode> future : pending.values()) {
      future.completeExceptionally(end);
    }
  }

  @Override
  public void close() {
    process.destroyForcibly();
  }
}

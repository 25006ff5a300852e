package io.capstan.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.config.HostPort;
import io.capstan.server.config.Listener;
import io.capstan.server.node.Preflight;
import io.capstan.server.node.Seams;
import io.capstan.server.security.CompanyCa;
import io.capstan.server.storage.files.Identity;
import io.capstan.server.storage.files.IdentityException;
import io.capstan.server.storage.files.NodeDirectory;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.BindException;
import java.net.UnknownHostException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The output and exit codes of {@code kv server} and {@code kv server --check}. */
class OperatorMistakesTest {
  @TempDir Path work;

  private final Map<String, String> environment = new HashMap<>();

  private record Result(int code, String out, String err) {}

  @BeforeEach
  void configure() {
    environment.put("CAPSTAN_NODE_ID", "n1");
    environment.put("CAPSTAN_CLUSTER_ID", "demo");
    environment.put("CAPSTAN_INITIAL_NODES", "n1=127.0.0.1:7400,n2=127.0.0.1:7401");
    environment.put("CAPSTAN_DIRECTORY", data().toString());
  }

  @Test
  void aCheckShowsValuesWithTheirSourcesAndCreatesNothing() throws IOException {
    Path file = Files.writeString(work.resolve("file"), "\nstorage-block-cache=1.5GB # large");
    Result result = run("--check", "--config=" + file, "--replace-after=1h30m");
    assertEquals(0, result.code(), result::err);
    List<String> expected =
        List.of(
            "storage-block-cache 1536MiB storage-block-cache in " + file + ":2",
            "replace-after 90min --replace-after",
            "node-id n1 CAPSTAN_NODE_ID",
            "port 7400 default");
    assertTrue(
        result.out().replaceAll(" +", " ").lines().toList().containsAll(expected), result::out);
    assertFalse(Files.exists(data()));
  }

  @Test
  void aCheckPrintsJsonWithoutPasswords() {
    String valid = run("--check", "--json", "--trace-endpoint=http://a:secret@localhost/").out();
    assertTrue(valid.startsWith("{\"valid\":true,\"warnings\":[],"), valid);
    assertTrue(
        valid.contains("{\"value\":\"http://***@localhost/\",\"source\":\"--trace-endpoint\"}"),
        valid);
    Result invalid = run("--check", "--json", "--port=x");
    assertEquals(2, invalid.code());
    assertTrue(invalid.out().startsWith("{\"valid\":false,\"error\":\"--port: "), invalid::out);
  }

  @Test
  void aCheckReportsACertificateDefectAsTheNodeWouldTreatIt() {
    CompanyCa.create(work).run("issue live /CN=node IP:127.0.0.1 serverAuth");
    environment.put("CAPSTAN_TLS_CA", "'" + work.resolve("root.crt") + "' # the root");
    environment.put("CAPSTAN_TLS_CERT", work.resolve("live.pem").toString());
    environment.put("CAPSTAN_TLS_KEY", work.resolve("live.key").toString());
    assertRefused("clientAuth");
    Result alone = run("--check", "--initial-nodes=n1=127.0.0.1:7400");
    assertEquals(0, alone.code(), alone::err);
    assertTrue(alone.err().matches("(?s)capstan: warning: .*clientAuth.*"), alone::err);
  }

  @Test
  void wrongFilesAreRefusedBeforeAnythingIsCreated() throws IOException {
    Path file = Files.writeString(work.resolve("file"), "directory=C:\\users");
    assertRefused("is not a directory", "--directory=" + file);
    assertRefused("is not a directory", "--directory=" + file + "/below");
    assertRefused("has no IDENTITY file", "--directory=" + work);
    assertRefused("it is a directory", "--config=" + work);
    assertRefused(file.toString(), "--tls-ca=" + file, "--tls-cert=" + file, "--tls-key=" + file);
    assertRefused("port and etcd-port", "--etcd-port=7400");
    assertRefused("a<U+000A>b", "--zone=a\nb");
    environment.remove("CAPSTAN_DIRECTORY");
    assertRefused("backslash", "--config=" + file);
    try (var created = Files.list(work)) {
      assertEquals(List.of(file), created.toList());
    }
  }

  @Test
  void aLockedDirectoryPassesTheCheckOfItsOwnerOnly() throws IOException {
    Identity identity = Identity.create("demo", "n1", new Random(1));
    try (var unused =
        NodeDirectory.open(Seams.system().files(), data(), "demo", "n1", () -> identity, 1)) {
      assertEquals(0, run("--check").code());
      assertRefused(1, "belongs to node n1", "--node-id=n2");
      assertRefused(1, "belongs to cluster demo", "--cluster-id=other");
    }
  }

  @Test
  void transientStartupFailuresExitWithCode1() throws IOException {
    assertEquals(1, code(cannotListen("Address already in use")));
    assertEquals(1, code(unresolved("Temporary failure in name resolution")));
    assertEquals(1, code(Preflight.unresolved("db1", new UnknownHostException("db1"), true)));
    assertEquals(1, code(new IOException("No space left on device")));
    assertEquals(1, code(new IdentityException("The directory is in use")));
    Files.createSymbolicLink(data(), work.resolve("unmounted"));
    assertEquals(1, run().code());
  }

  @Test
  void failuresThatNeedAnOperatorExitWithCode2() {
    assertEquals(2, code(cannotListen("Permission denied")));
    assertEquals(2, code(unresolved("Name or service not known")));
    assertEquals(2, code(new IOException("cannot open", new AccessDeniedException("LOCK"))));
  }

  private static Exception cannotListen(String reason) {
    return Listener.DATA.cannotListen(new HostPort("localhost", 80), new BindException(reason));
  }

  private static Exception unresolved(String reason) {
    return Preflight.unresolved("db1", new UnknownHostException("db1: " + reason), false);
  }

  private static int code(Exception thrown) {
    return StartupFailure.of(thrown).exitCode();
  }

  private Path data() {
    return work.resolve("data");
  }

  private void assertRefused(String cause, String... flags) {
    assertRefused(2, cause, flags);
  }

  private void assertRefused(int codeOfStart, String cause, String... flags) {
    List<String> checking = new ArrayList<>(List.of(flags));
    checking.add("--check");
    Result checked = run(checking.toArray(String[]::new));
    assertEquals(2, checked.code(), checked::err);
    assertEquals(1, checked.err().lines().count(), checked::err);
    assertTrue(
        checked.err().startsWith("capstan: ") && checked.err().contains(cause), checked::err);
    assertEquals(new Result(codeOfStart, "", checked.err()), run(flags));
  }

  private Result run(String... flags) {
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    var main =
        new Main(environment, new PrintStream(out, true, UTF_8), new PrintStream(err, true, UTF_8));
    return new Result(main.run(List.of(flags)), out.toString(UTF_8), err.toString(UTF_8));
  }
}

package io.capstan.jepsen.workload;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class RequestsTest {
  private static final List<String> NODES = List.of("n1", "n2", "n3", "n4", "n5");
  private static final int CLIENTS = 10;
  private static final int EACH = 500;

  static List<String> names() {
    return Workloads.OF_ROWS;
  }

  private static List<Request> requests(Workload workload, int client, long seed) {
    Workload.Requests requests = workload.requests(client, NODES, new Random(seed));
    List<Request> all = new ArrayList<>();
    for (int i = 0; i < EACH; i++) {
      all.add(requests.next());
    }
    return all;
  }

  private static List<Request> ofAllClients(Workload workload) {
    List<Request> all = new ArrayList<>();
    for (int client = 0; client < CLIENTS; client++) {
      all.addAll(requests(workload, client, client));
    }
    return all;
  }

  @ParameterizedTest
  @MethodSource("names")
  void theSameSeedGivesTheSameRequests(String name) {
    List<Request> once = requests(Workloads.named(name), 3, 17);
    assertEquals(once, requests(Workloads.named(name), 3, 17));
    assertNotEquals(once, requests(Workloads.named(name), 3, 18));
    // Without unique values or a fixed node, only clients with other keys differ for the same seed.
    int other = name.equals("session-counter") ? 3 + Shape.CLIENTS_PER_KEY : 4;
    assertNotEquals(once, requests(Workloads.named(name), other, 17));
  }

  @ParameterizedTest
  @MethodSource("names")
  void requestsPerKeyAreBoundedAndMostKeysAreShared(String name) {
    Map<String, Integer> counts = new HashMap<>();
    Map<String, Set<Integer>> clients = new HashMap<>();
    Workload workload = Workloads.named(name);
    for (int client = 0; client < CLIENTS; client++) {
      for (Request request : requests(workload, client, client)) {
        counts.merge(request.key(), 1, Integer::sum);
        clients.computeIfAbsent(request.key(), added -> new HashSet<>()).add(client);
      }
    }
    int most = counts.values().stream().mapToInt(count -> count).max().orElseThrow();
    assertEquals(name.equals("session-keys") ? 20 : Shape.USUAL.operationsPerKey(), most);
    long shared = clients.values().stream().filter(some -> some.size() == 5).count();
    assertTrue(shared > clients.size() / 2, shared + " of " + clients.size());
  }

  @ParameterizedTest
  @MethodSource("names")
  void valuesAreUniqueInARun(String name) {
    Set<String> values = new HashSet<>();
    for (Request request : ofAllClients(Workloads.named(name))) {
      String value = request.value();
      if (value != null && !request.operation().matches("read.*|increment")) {
        String own = value.startsWith("[") ? value.substring(value.indexOf(' ') + 1) : value;
        assertTrue(values.add(own), () -> own + " twice");
      }
    }
    assertTrue(values.size() > 1000 || name.endsWith("counter"), values.size() + " values");
  }

  @ParameterizedTest
  @MethodSource("names")
  void theReadFractionDefaultsToHalfAndIsConfigurable(String name) {
    assertEquals(0.5, readShare(Workloads.named(name)), 0.03);
    assertEquals(0.8, readShare(Workloads.named(name, new Shape(3, 150, 0.8))), 0.03);
  }

  private static double readShare(Workload workload) {
    List<Request> all = ofAllClients(workload);
    long reads = all.stream().filter(one -> one.operation().startsWith("read")).count();
    return (double) reads / all.size();
  }

  @ParameterizedTest
  @MethodSource("names")
  void onlyClientsOfSomeWorkloadsHopBetweenNodes(String name) {
    boolean hops = name.startsWith("session") || name.equals("mixed") || name.equals("cas-counter");
    Set<String> nodes = new HashSet<>();
    for (int client = 0; client < NODES.size(); client++) {
      Set<String> ofClient = new HashSet<>();
      requests(Workloads.named(name), client, 1).forEach(one -> ofClient.add(one.node()));
      assertEquals(hops ? NODES.size() : 1, ofClient.size());
      nodes.addAll(ofClient);
    }
    assertEquals(Set.copyOf(NODES), nodes);
  }

  @ParameterizedTest
  @MethodSource("names")
  void finalReadsCoverEachKeyOnEachNodeOnce(String name) {
    Workload workload = Workloads.named(name);
    List<Request> asked = requests(workload, 0, 1);
    List<Request> last = workload.lastReads(asked, NODES);
    long keys = asked.stream().map(Request::key).distinct().count();
    assertEquals(keys * NODES.size(), last.size());
    assertEquals(last.size(), Set.copyOf(last).size());
    assertTrue(last.stream().allMatch(one -> one.operation().startsWith("read")));
  }

  @Test
  void anUnknownWorkloadIsRefusedWithTheValidNames() {
    Exception refusal =
        assertThrows(IllegalArgumentException.class, () -> Workloads.named("registre"));
    assertEquals(
        "workload \"registre\" is not one of register, cas, set, counter, append, session,"
            + " session-keys, delete, batch, mixed, session-set, session-counter, cas-counter,"
            + " watch, lock, lock-unfenced, lease, coordination, bank, list-append, transactions,"
            + " bank-scan, orders, list-scan, ranges, guarded, libraries",
        refusal.getMessage());
  }

  @Test
  void aWorkloadSuitsOnlyLanesWithTheFeaturesItNeeds() {
    Lane plain = new Lane("l", "", "", Set.of(), Optional.empty(), false, true, true);
    Lane conditional = new Lane("l", "", "", Set.of(), Optional.empty(), true, false, false);
    Lane levels =
        new Lane(
            "l", "", "", Set.of(), Optional.empty(), true, false, false, Set.copyOf(Lane.LEVELS));
    assertEquals(List.of("register", "set", "session", "session-keys", "delete"), suiting(plain));
    Lane ofSingleRows = plain.withPromised(Set.of(Guarantee.LINEARIZABLE));
    assertEquals(List.of("register", "session", "session-keys", "delete"), suiting(ofSingleRows));
    assertEquals(withCasCounter(Workloads.OF_ROWS.subList(0, 9)), suiting(conditional));
    assertEquals(withCasCounter(Workloads.OF_ROWS.subList(0, 10)), suiting(levels));
    Lane merging =
        new Lane(
            "l", "", "", Set.of(), Optional.empty(), false, true, false, Set.of(), true, false);
    assertEquals(List.of("set", "counter", "session-set", "session-counter"), suiting(merging));
  }

  private static List<String> withCasCounter(List<String> names) {
    return Stream.concat(names.stream(), Stream.of("cas-counter")).toList();
  }

  private static List<String> suiting(Lane lane) {
    return Workloads.OF_ROWS.stream().filter(name -> Workloads.named(name).suits(lane)).toList();
  }
}

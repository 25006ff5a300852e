package io.capstan.sim;

import com.google.protobuf.ByteString;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.server.core.crdt.Part;
import io.capstan.sim.ClientWrite.Fate;
import io.capstan.sim.CrdtModel.Known;
import io.capstan.sim.CrdtModel.Update;
import io.capstan.v1.CrdtUpdate;
import io.capstan.v1.CrdtValue;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.Quorum;
import io.capstan.v1.Receipt;
import io.capstan.v1.Scan;
import io.capstan.v1.ScanResult;
import io.capstan.version.Stamp;
import java.math.BigInteger;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The CRDT operations of one {@link SimulatedClient}. It sends the requests of the real client or,
 * as a client of release 2, scans and writes part rows.
 */
final class CrdtClient {
  private static final int LEASE_MILLIS = 6_000;
  private static final int NAMES = 4;

  private final SimulatedClient client;
  private final SimulatedCluster cluster;
  private final CrdtJudge judge;
  private final SplittableRandom random;
  private final boolean isRelease2;
  private final Map<Integer, Known> session = new HashMap<>();
  private final Map<Integer, Known> settledInSession = new HashMap<>();
  private final Map<Integer, Long> lastIds = new HashMap<>();
  private final Map<Integer, CrdtUpdate.Contribute> totals = new HashMap<>();
  private long sequence;
  private boolean sawUnsettled;

  /** The result of a read: its items with their names, and the context of a counter. */
  private record Found(Map<Long, ByteString> items, ByteString context) {
    List<Long> named(ByteString name) {
      return items.keySet().stream().filter(id -> name.equals(items.get(id))).toList();
    }
  }

  CrdtClient(
      SimulatedClient client,
      SimulatedCluster cluster,
      SplittableRandom random,
      boolean isRelease2) {
    this.client = client;
    this.cluster = cluster;
    this.judge = cluster.crdts();
    this.random = random;
    this.isRelease2 = isRelease2;
  }

  void run(Step.Crdt step) {
    CrdtKey crdt = cluster.formation().crdt(step.key());
    // The siblings of the first key are only ever replaced, so they must never read as empty.
    boolean adds =
        step.action() == Step.Crdt.Action.ADD
            || (step.key() == 0 && step.action() == Step.Crdt.Action.REMOVE);
    if (crdt.isCounter() && adds) {
      count(step, crdt);
      return;
    }
    ByteString name =
        crdt.kind() == PartKey.Kind.ELEMENT
            ? ByteString.copyFromUtf8("e" + step.choice() % NAMES)
            : ByteString.EMPTY;
    Consumer<Found> then =
        found -> {
          if (adds) {
            add(step, crdt, name, found.named(name));
          } else if (step.action() == Step.Crdt.Action.REMOVE && !found.named(name).isEmpty()) {
            remove(step, crdt, name, found);
          }
        };
    if (isRelease2) {
      scan(step, crdt, then);
    } else {
      read(step, crdt, then);
    }
  }

  private void read(Step.Crdt step, CrdtKey crdt, Consumer<Found> then) {
    CrdtModel model = judge.of(step.key());
    boolean inSession = step.level() == Level.LEVEL_SESSION;
    Known floor = floor(step, inSession);
    OperationHeader.Builder header = header(step).setLevel(step.level());
    if (inSession) {
      header.setSession(
          cluster
              .clientBugs()
              .floor(
                  client.token(),
                  client.token().floorOfKey(header.getKeyspaceIncarnation(), crdt.row())));
    }
    boolean mayNeedAll =
        sawUnsettled || step.quorum() == Quorum.QUORUM_ALL || cluster.plan().hasRegions();
    Operation.Builder get = Operation.newBuilder();
    get.getGetBuilder()
        .setKey(crdt.row())
        .getCrdtBuilder()
        .setWantContext(crdt.isCounter() && step.action() == Step.Crdt.Action.REMOVE);
    client.call(
        step.key(),
        header,
        get.build(),
        (answer, mayHaveHappened) -> {
          if (answer == null) {
            return;
          }
          CrdtValue value = answer.response().outcome().getGet().getCrdt();
          Map<Long, ByteString> items = new TreeMap<>();
          value.getEntriesList().forEach(entry -> items.put(entry.getId(), entry.getName()));
          judge
              .additions(step.key(), value.getCount())
              .forEach(id -> items.put(id, ByteString.EMPTY));
          judge.check(client + " at " + step.level(), step.key(), floor, items.keySet());
          cluster.judge().counted(step.level());
          checkReceipt(step, answer.response().header().getReceipt(), items.isEmpty(), mayNeedAll);
          Known seen =
              new Known()
                  .add(
                      items.keySet(), model.missing(floor, items.keySet(), cluster.latestMillis()));
          if (inSession) {
            known(step).add(seen);
            if (isSettled(answer.response().header())) {
              settle(step, seen);
            }
          }
          then.accept(new Found(items, value.getContext()));
        });
  }

  private void checkReceipt(Step.Crdt step, Receipt receipt, boolean isEmpty, boolean mayNeedAll) {
    boolean hasState = SimulatedClient.stamp(receipt.getVersion()).time().millis() != 0;
    if (step.key() == 0 && isEmpty && hasState && !judge.of(0).mayBeEmpty()) {
      judge.violated(step.key(), client + " read it as empty, although it was never deleted");
    }
    int majority = cluster.metadata().majority(receipt.getShard(), receipt.getEpoch());
    if (receipt.getReplicasNeeded() > majority && !mayNeedAll) {
      judge.violated(step.key(), client + " needed all replicas because of another keyspace");
    }
  }

  private Known floor(Step.Crdt step, boolean inSession) {
    boolean isRaised = inSession && step.quorum() == Quorum.QUORUM_ONE && client.region().isEmpty();
    Quorum quorum = isRaised ? Quorum.QUORUM_MAJORITY : step.quorum();
    Known floor =
        judge.of(step.key()).settledIn(scope -> Regions.finds(quorum, client.region(), scope));
    Map<Integer, Known> own = cluster.plan().mayLoseUnsettled() ? settledInSession : session;
    return inSession ? floor.add(own.getOrDefault(step.key(), new Known())) : floor;
  }

  private void settle(Step.Crdt step, Known updates) {
    judge.of(step.key()).settle(Regions.scope(step.quorum(), client.region()), updates);
    settledInSession.computeIfAbsent(step.key(), unused -> new Known()).add(updates);
  }

  private void scan(Step.Crdt step, CrdtKey crdt, Consumer<Found> then) {
    Known floor = floor(step, false);
    Scan.Builder scan =
        Scan.newBuilder().setPrefix(crdt.prefix()).addSlices(cluster.formation().slice(step.key()));
    client.call(
        step.key(),
        header(step).setLevel(Level.LEVEL_EVENTUAL),
        Operation.newBuilder().setScan(scan).build(),
        (answer, mayHaveHappened) -> {
          if (answer == null) {
            return;
          }
          Map<Long, ByteString> items = new TreeMap<>();
          long sum = 0;
          for (ScanResult.Row row : answer.response().outcome().getScan().getRowsList()) {
            PartKey part = PartKey.parse(row.getKey()).orElseThrow();
            if (crdt.isCounter()) {
              sum += Part.amount(row.getValue()).longValue();
            } else {
              items.put(part.id(), part.name());
            }
          }
          judge.check(
              client + " of release 2",
              step.key(),
              floor,
              crdt.isCounter() ? judge.additions(step.key(), sum) : items.keySet());
          cluster.judge().counted(Level.LEVEL_EVENTUAL);
          then.accept(new Found(items, ByteString.EMPTY));
        });
  }

  private void add(Step.Crdt step, CrdtKey crdt, ByteString name, List<Long> replaced) {
    long previous =
        isRelease2 ? newIdentity() : lastIds.computeIfAbsent(step.key(), unused -> newIdentity());
    PartKey part = PartKey.near(crdt.key(), crdt.kind(), name, previous);
    lastIds.put(step.key(), part.id());
    long ttl = step.key() > 2 && step.choice() % 5 == 0 ? 100 + 5L * step.choice() : 0;
    Operation.Builder put = Operation.newBuilder();
    put.getPutBuilder().setKey(isRelease2 ? part.row() : crdt.row()).setTtlMillis(ttl);
    if (isRelease2) {
      write(
          step,
          put,
          List.of(part.id()),
          List.of(),
          outcome -> deleteParts(step, crdt, name, outcome == Fate.STORED ? replaced : List.of()));
    } else {
      put.getPutBuilder()
          .getCrdtBuilder()
          .getAddBuilder()
          .setId(part.id())
          .setSpan((int) (part.id() - previous))
          .setName(name)
          .addAllReplaces(replaced);
      write(step, put, List.of(part.id()), replaced, outcome -> {});
    }
  }

  private void remove(Step.Crdt step, CrdtKey crdt, ByteString name, Found found) {
    if (isRelease2) {
      deleteParts(step, crdt, name, found.named(name));
      return;
    }
    Operation.Builder delete = Operation.newBuilder();
    delete
        .getDeleteBuilder()
        .setKey(crdt.row())
        .getCrdtBuilder()
        .setContext(found.context())
        .addAllIds(crdt.isCounter() ? List.of() : found.named(name));
    write(step, delete, List.of(), found.named(name), outcome -> {});
  }

  private void deleteParts(Step.Crdt step, CrdtKey crdt, ByteString name, List<Long> ids) {
    for (long id : ids) {
      Operation.Builder delete = Operation.newBuilder();
      delete.getDeleteBuilder().setKey(new PartKey(crdt.key(), crdt.kind(), name, id).row());
      write(step, delete, List.of(), List.of(id), outcome -> {});
    }
  }

  /** Adds to a counter through a running total, with a new request id, or by repeating an id. */
  private void count(Step.Crdt step, CrdtKey crdt) {
    List<Long> requestIds = judge.requestIds(step.key());
    if (step.choice() % 4 == 0 && !requestIds.isEmpty()) {
      countOnce(step, crdt, requestIds.get(step.choice() / 4 % requestIds.size()));
      return;
    }
    judge
        .nextAddition(step.key())
        .ifPresent(addition -> {
          if (isRelease2 || step.choice() % 4 == 1) {
            requestIds.add(addition);
            countOnce(step, crdt, addition);
          } else {
            contribute(step, crdt, addition);
          }
        });
  }

  private void countOnce(Step.Crdt step, CrdtKey crdt, long addition) {
    ByteString requestId = ByteString.copyFromUtf8("r" + addition);
    long amount = CrdtJudge.amount(addition);
    Operation.Builder put = Operation.newBuilder();
    if (isRelease2) {
      put.getPutBuilder()
          .setKey(Part.request(crdt.key(), requestId).row())
          .setValue(Part.payload(BigInteger.valueOf(amount)));
    } else {
      put.getPutBuilder()
          .setKey(crdt.row())
          .getCrdtBuilder()
          .getAddOnceBuilder()
          .setRequestId(requestId)
          .setDelta(amount);
    }
    write(step, put, List.of(addition), List.of(), outcome -> {});
  }

  /** Follows {@code RunningTotal}, but leaves it to the nodes to notice that a lease has ended. */
  private void contribute(Step.Crdt step, CrdtKey crdt, long addition) {
    totals
        .values()
        .removeIf(total -> total.getLeaseUntilMillis() > client.clockMillis() + 2 * LEASE_MILLIS);
    CrdtUpdate.Contribute last =
        totals.getOrDefault(
            step.key(), CrdtUpdate.Contribute.newBuilder().setWriter(newIdentity()).build());
    CrdtUpdate.Contribute next =
        last.toBuilder()
            .setSequence(++sequence)
            .setTotal(last.getTotal() + CrdtJudge.amount(addition))
            .setLeaseUntilMillis(
                Math.max(last.getLeaseUntilMillis(), client.clockMillis() + LEASE_MILLIS))
            .build();
    Operation.Builder put = Operation.newBuilder();
    put.getPutBuilder().setKey(crdt.row()).getCrdtBuilder().setContribute(next);
    write(
        step,
        put,
        List.of(addition),
        List.of(),
        outcome -> {
          if (outcome == Fate.REFUSED) {
            totals.remove(step.key());
          } else {
            boolean renewed =
                (outcome == Fate.STORED && step.quorum() != Quorum.QUORUM_ONE)
                    || last.getPreviousLeaseUntilMillis() == 0;
            totals.put(
                step.key(),
                renewed
                    ? next.toBuilder()
                        .setPreviousLeaseUntilMillis(next.getLeaseUntilMillis())
                        .build()
                    : next);
          }
        });
  }

  private void write(
      Step.Crdt step,
      Operation.Builder operation,
      List<Long> adds,
      List<Long> removes,
      Consumer<Fate> then) {
    Stamp stamp = client.nextStamp();
    long ttl = operation.getPut().getTtlMillis();
    Update update =
        new Update(adds, removes, ttl == 0 ? Long.MAX_VALUE : stamp.time().millis() + ttl);
    CrdtModel model = judge.of(step.key());
    model.begun(update);
    client.call(
        step.key(),
        header(step).setStamp(ByteString.copyFrom(stamp.toBytes())),
        operation.build(),
        (answer, mayHaveHappened) -> {
          if (answer != null) {
            // Release 2 can lose a delete to a later stamp, and then repeats it.
            if (!answer.response().outcome().getDelete().getSuperseded()) {
              model.acknowledged(update);
              if (isSettled(answer.response().header())) {
                settle(step, new Known().add(adds, removes));
              }
              known(step).add(adds, removes);
            }
            then.accept(Fate.STORED);
          } else if (mayHaveHappened) {
            then.accept(Fate.UNKNOWN);
          } else {
            model.refused(update);
            then.accept(Fate.REFUSED);
          }
        });
  }

  private boolean isSettled(OutcomeHeader header) {
    sawUnsettled |= !header.getUnsettled().isEmpty();
    return header.getUnsettled().isEmpty();
  }

  private Known known(Step.Crdt step) {
    return session.computeIfAbsent(step.key(), unused -> new Known());
  }

  private long newIdentity() {
    return random.nextLong(1L << 40, 1L << 62);
  }

  private OperationHeader.Builder header(Step.Crdt step) {
    return SimulatedClient.header(cluster.formation().crdtKeyspace(), step.quorum());
  }
}

package shop;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.support.Observers;
import java.util.concurrent.CompletableFuture;

/** A leader election written for etcd. Only the endpoint changes to run it on Capstan. */
public final class Candidate implements AutoCloseable {
  private static final ByteSequence ELECTION = ByteSequence.from("/shop/scheduler", UTF_8);
  private static final long LEASE_SECONDS = 5;

  private final Client etcd;
  private final String name;

  public Candidate(String endpoint, String name) {
    this.etcd = Client.builder().endpoints(endpoint).build();
    this.name = name;
  }

  /** Returns a future that completes when this candidate is elected. */
  public CompletableFuture<?> campaign() {
    long lease = etcd.getLeaseClient().grant(LEASE_SECONDS).join().getID();
    etcd.getLeaseClient()
        .keepAlive(lease, Observers.<LeaseKeepAliveResponse>observer(renewed -> {}));
    return etcd.getElectionClient().campaign(ELECTION, lease, ByteSequence.from(name, UTF_8));
  }

  public String leader() {
    return etcd.getElectionClient().leader(ELECTION).join().getKv().getValue().toString(UTF_8);
  }

  /** Disconnects without resigning, like a process that crashes. */
  @Override
  public void close() {
    etcd.close();
  }
}

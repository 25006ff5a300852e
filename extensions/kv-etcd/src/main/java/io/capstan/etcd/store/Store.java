package io.capstan.etcd.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.protocol.Feature;
import io.capstan.server.security.Caller;
import io.etcd.jetcd.api.ResponseHeader;
import io.grpc.Deadline;
import java.util.concurrent.Executor;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** The shard that holds the etcd keys, as one caller accesses it. Immutable. */
public final class Store {
  final Stores stores;
  final Binding binding;
  final Caller caller;
  final @Nullable Deadline deadline;

  Store(Stores stores, Binding binding, Caller caller, @Nullable Deadline deadline) {
    this.stores = stores;
    this.binding = binding;
    this.caller = caller;
    this.deadline = deadline;
  }

  public static long memberId(String nodeId) {
    CRC32C hash = new CRC32C();
    hash.update(nodeId.getBytes(UTF_8));
    return 1L << 32 | hash.getValue(); // never 0, which means no member
  }

  /** Limits a requested revision to the highest that nodes accept, which is also in the future. */
  public static long clamp(long revision) {
    return Math.min(revision, Long.MAX_VALUE - 1);
  }

  /** Returns the shard with linearizable reads. */
  public GatewayHistory history() {
    return new GatewayHistory(this, binding.strong(), false);
  }

  /** Returns the shard with reads from this node's replica, if it has one. */
  public GatewayHistory local() {
    return new GatewayHistory(this, binding.local(), false);
  }

  /**
   * Returns the shard for locks and leases. Its writes ignore the call's deadline, so that a waiter
   * can clean up after it.
   */
  public GatewayHistory coordination() {
    return new GatewayHistory(new Store(stores, binding, caller, null), binding.strong(), true);
  }

  public MemoryBudget budget() {
    return stores.budget();
  }

  public Keys keys() {
    return binding.keys();
  }

  /** Returns the keyspace's incarnation. Revisions of different incarnations are unrelated. */
  public int incarnation() {
    return binding.strong().getKeyspaceIncarnation();
  }

  public boolean supports(Feature feature) {
    return binding.cluster().supports(feature);
  }

  public ResponseHeader header(long revision) {
    return stores.header(revision);
  }

  /** Returns the executor for work that is too slow for an event loop. */
  public Executor workers() {
    return stores.backend().workers();
  }
}

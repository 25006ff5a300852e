package io.capstan.sim.strong.model;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.WriteOutcome;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One call of the client library, through all its retries. */
public final class Call {
  final long beganNanos;

  /** The latest position in the commit order when the call began. */
  final int beganAt;

  private final String id;
  private List<Action> actions = new ArrayList<>();

  /** The actions that took effect, and their position in the commit order. */
  private @Nullable List<Action> committed;

  private int committedAt;

  // The identity of the commit. The nonce is that of an attempt across shards, or else 0.
  private ByteString version = ByteString.EMPTY;
  private long nonce;

  /** Whether the call is a transaction or batch, and whether its coordinator knew of a feed. */
  private boolean isTransaction;

  private boolean hasSummary;

  private boolean isRefused;

  Call(String id, long beganNanos, int beganAt) {
    this.id = id;
    this.beganNanos = beganNanos;
    this.beganAt = beganAt;
  }

  public String id() {
    return id;
  }

  /** Returns the actions of the latest attempt, to which the client adds. */
  public List<Action> actions() {
    return actions;
  }

  /** Begins another run of a transaction's body, and returns its empty list of actions. */
  public List<Action> newAttempt() {
    actions = new ArrayList<>();
    return actions;
  }

  /** Records the identity of the commit. */
  void identify(Command command, WriteOutcome outcome) {
    version = outcome.getVersion();
    nonce = command.getTransaction().getAttempt().getNonce();
    isTransaction = !command.hasWrite();
    hasSummary = command.hasSummary() || command.hasBatch();
  }

  void markCommitted(List<Action> applied, int position) {
    committed = applied;
    committedAt = position;
  }

  void markRefused() {
    isRefused = true;
  }

  @Nullable List<Action> committed() {
    return committed;
  }

  int committedAt() {
    return committedAt;
  }

  ByteString version() {
    return version;
  }

  long nonce() {
    return nonce;
  }

  boolean isTransaction() {
    return isTransaction;
  }

  boolean hasSummary() {
    return hasSummary;
  }

  boolean isRefused() {
    return isRefused;
  }

  public List<Key> writtenKeys() {
    return actions.stream().filter(Action::writes).map(Action::key).distinct().toList();
  }

  @Override
  public String toString() {
    return id + " (begun at #" + beganAt + ") " + actions;
  }

  /** Returns the id of the call that has written a value. */
  public static String writerOf(String value) {
    String id = Documents.fromId(value);
    return id.substring(0, id.indexOf('.'));
  }

  /** Returns true if the log has committed this call with the given version. */
  public boolean hasVersion(byte[] reported) {
    return ByteString.copyFrom(reported).equals(version);
  }
}

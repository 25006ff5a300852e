package io.capstan.client.shell.interactive;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.capstan.client.OpenTransaction;
import io.capstan.client.TransactionContext;
import io.capstan.client.shell.CommandFailed;
import org.jspecify.annotations.Nullable;

/**
 * The state of one transaction in the shell. After a command fails, the transaction refuses further
 * steps until it is ended, so that the rest of a script or of pasted text has no effect.
 *
 * <p>Instances are not reused: a command that Ctrl-C has abandoned may still be running, and must
 * not reach a later transaction. Thread-safe; never blocks.
 */
final class ShellTransaction {
  enum State {
    NEW,
    OPEN,
    FAILED,
    ENDED
  }

  @GuardedBy("this")
  private State state = State.NEW;

  /** Set only in the state OPEN. It holds nothing in the cluster, so it needs no cleanup. */
  @GuardedBy("this")
  private @Nullable OpenTransaction open;

  synchronized State state() {
    return state;
  }

  /** Returns true between {@code begin} and {@code commit} or {@code rollback}. */
  synchronized boolean isActive() {
    return state == State.OPEN || state == State.FAILED;
  }

  synchronized void begin(OpenTransaction begun) {
    if (state != State.NEW) {
      throw CommandFailed.usage("a transaction is already open", "transactions cannot be nested");
    }
    state = State.OPEN;
    open = begun;
  }

  /** Returns the target of reads and writes, or throws if the transaction has failed. */
  synchronized TransactionContext steps() {
    if (open == null) {
      throw CommandFailed.usage(
          "not run, because an earlier command of this transaction failed",
          "end the transaction with rollback, then begin again");
    }
    return open;
  }

  synchronized void fail() {
    if (state != State.ENDED) {
      state = State.FAILED;
      open = null;
    }
  }

  /** Ends the transaction and returns it for the caller to commit, or throws if it has failed. */
  synchronized OpenTransaction endForCommit() {
    OpenTransaction complete = open;
    end();
    if (complete == null) {
      throw CommandFailed.usage(
          "the transaction was rolled back, because one of its commands failed; nothing was written",
          "correct that command, then begin again");
    }
    return complete;
  }

  synchronized void end() {
    if (!isActive()) {
      throw CommandFailed.usage(
          "no transaction is open",
          "start one with begin; outside it, each command takes effect immediately");
    }
    state = State.ENDED;
    open = null;
  }
}

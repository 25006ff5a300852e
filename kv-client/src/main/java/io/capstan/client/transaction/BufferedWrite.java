package io.capstan.client.transaction;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.v1.CompareAndSet;
import io.capstan.v1.Delete;
import io.capstan.v1.GetResult;
import io.capstan.v1.Put;
import io.capstan.v1.Transact;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The combined effect of a transaction's writes of one key. It is immutable, so that a read in
 * flight does not see later writes.
 *
 * @param increments the increments of the stored row, which precede any put or delete
 * @param replacement the put or delete that has the effect of all other writes, if there are any
 * @param failure the failure of an increment of the replacement, which no later write undoes
 */
public record BufferedWrite(
    TransactionKey key,
    List<BufferedIncrement> increments,
    Transact.@Nullable Step replacement,
    @Nullable CapstanException failure) {
  private static final int INCREMENTS_MAX = 10_000;

  static BufferedWrite none(TransactionKey key) {
    return new BufferedWrite(key, List.of(), null, null);
  }

  public BufferedWrite put(Put put) {
    return replace(key.newStep().setPut(put.getKeepExpiry() ? keepingExpiry(put) : put));
  }

  private Put keepingExpiry(Put put) {
    if (replacement == null) {
      return increments.isEmpty()
          ? put
          : put.toBuilder().setTtlMillis(increments.get(0).ttlMillis()).build();
    }
    return replacement.hasPut()
        ? replacement.getPut().toBuilder().setValue(put.getValue()).build()
        : put.toBuilder().clearKeepExpiry().build();
  }

  public BufferedWrite delete() {
    return replace(key.newStep().setDelete(Delete.newBuilder().setKey(key.bytes())));
  }

  private BufferedWrite replace(Transact.Step.Builder step) {
    return new BufferedWrite(key, increments, step.build(), failure);
  }

  public BufferedWrite increment(BufferedIncrement increment) {
    if (replacement == null) {
      TransactionBuffer.checkAtMost(
          increments.size() + 1L, "increments of one key", INCREMENTS_MAX);
      List<BufferedIncrement> all = new ArrayList<>(increments);
      all.add(increment);
      return new BufferedWrite(key, all, null, null);
    }
    try {
      ByteString before = replacement.hasPut() ? replacement.getPut().getValue() : null;
      return put(sum(increment.apply(key, before), increment));
    } catch (CapstanException e) {
      return failure == null ? new BufferedWrite(key, increments, replacement, e) : this;
    }
  }

  private Put sum(ByteString value, BufferedIncrement first) {
    return Put.newBuilder()
        .setKey(key.bytes())
        .setValue(value)
        .setTtlMillis(first.ttlMillis())
        .setKeepExpiry(true)
        .build();
  }

  int bytes() {
    return replacement == null ? 0 : replacement.getSerializedSize();
  }

  /** Returns true if reading the row's value, or also its expiry, depends on the stored row. */
  boolean readsStored(boolean withExpiry) {
    return replacement == null
        || !increments.isEmpty()
        || (withExpiry && replacement.getPut().getKeepExpiry());
  }

  /**
   * Returns the row after these writes, or throws if an increment fails. A written row has no
   * version, and a new TTL counts from {@code nowMillis}.
   */
  GetResult over(GetResult stored, long nowMillis) {
    if (replacement == null && increments.isEmpty()) {
      return stored;
    }
    Transact.Step write = evaluate(stored);
    if (!write.hasPut()) {
      return GetResult.getDefaultInstance();
    }
    Put put = write.getPut();
    long newExpiry = put.getTtlMillis() == 0 ? 0 : nowMillis + put.getTtlMillis();
    return GetResult.newBuilder()
        .setFound(true)
        .setValue(put.getValue())
        .setExpiresAtMillis(
            put.getKeepExpiry() && stored.getFound() ? stored.getExpiresAtMillis() : newExpiry)
        .build();
  }

  /** Returns the equivalent put or delete, or throws if an increment fails. */
  Transact.Step evaluate(GetResult stored) {
    ByteString value = stored.getFound() ? stored.getValue() : null;
    for (BufferedIncrement increment : increments) {
      value = increment.apply(key, value);
    }
    if (failure != null) {
      throw failure;
    }
    return replacement != null
        ? replacement
        : key.newStep().setPut(sum(Objects.requireNonNull(value), increments.get(0))).build();
  }

  /** Returns the step for a row that was not read, or null if no single step has this effect. */
  Transact.@Nullable Step blindStep() {
    if (replacement != null) {
      return increments.isEmpty() && failure == null ? replacement : null;
    }
    BufferedIncrement total = increments.get(0);
    for (int i = 1; total != null && i < increments.size(); i++) {
      total = total.then(increments.get(i));
    }
    return total == null ? null : total.toStep(key);
  }

  /** Returns the step that also validates the stored row, or throws if an increment fails. */
  Transact.Step conditionalStep(GetResult stored) {
    Transact.Step write = evaluate(stored);
    CompareAndSet.Builder cas = CompareAndSet.newBuilder().setKey(key.bytes());
    if (stored.getFound()) {
      cas.setVersion(stored.getVersion());
    } else {
      cas.setAbsent(true);
    }
    if (write.hasPut()) {
      cas.setValue(write.getPut().getValue())
          .setTtlMillis(write.getPut().getTtlMillis())
          .setKeepExpiry(write.getPut().getKeepExpiry());
    } else {
      cas.setDelete(true);
    }
    return key.newStep().setCompareAndSet(cas).build();
  }
}

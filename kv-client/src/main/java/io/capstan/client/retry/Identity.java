package io.capstan.client.retry;

import com.google.protobuf.ByteString;
import io.capstan.client.routing.Target;
import io.capstan.client.session.WriteId;
import io.capstan.v1.OperationHeader;
import io.capstan.version.Stamp;
import io.capstan.version.Version;

/**
 * The identifier shared by all attempts of a write, which makes retries idempotent: a request id in
 * a STRONG keyspace, or a stamp in an EVENTUAL one. Thread-safe.
 */
sealed interface Identity {
  void writeTo(OperationHeader.Builder header);

  /** Releases this identity once the write has been resolved or will never be retried. */
  void release();

  /** Retains this identity for a write of unknown outcome that may be retried later. */
  void hold();

  /**
   * A request id, which the shard records in its deduplication table. It is valid only with its
   * target.
   */
  record Remembered(WriteId id, Target target) implements Identity {
    @Override
    public void writeTo(OperationHeader.Builder header) {
      header.setRequestId(id.toProto());
    }

    @Override
    public void release() {
      id.release();
    }

    @Override
    public void hold() {
      id.hold();
    }

    @Override
    public String toString() {
      return id.toString();
    }
  }

  /**
   * A stamp, which needs no deduplication state.
   *
   * @param isLater whether the latest stamp was first read from a majority of replicas ({@link
   *     FirstPhase})
   * @param seen the version of the row that the writer last saw, or empty if none
   */
  record Stamped(ByteString stamp, boolean isLater, ByteString seen) implements Identity {
    Stamp parsed() {
      return (Stamp) Version.parse(stamp.toByteArray());
    }

    @Override
    public void writeTo(OperationHeader.Builder header) {
      header.setStamp(stamp).setStampIsLater(isLater).setSeenVersion(seen);
    }

    /** Returns the header with this write's rarely used fields. */
    OperationHeader qualify(OperationHeader header) {
      return isLater || !seen.isEmpty()
          ? header.toBuilder().setStampIsLater(isLater).setSeenVersion(seen).build()
          : header;
    }

    @Override
    public void release() {}

    @Override
    public void hold() {}
  }
}

package io.capstan.spring.session;

import io.capstan.Codec;
import io.capstan.spring.codec.KeyText;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;

/**
 * The stored state of a session.
 *
 * @param accessed the access that last renewed the row's TTL; {@link SessionStore} keeps later ones
 *     in a separate row
 * @param timeout the maximum inactive interval, or a negative one for no expiry
 * @param principal the {@link KeyText} of the user's name, or empty if there is no user
 * @param attributes encoded separately, so that an instance preserves those that it cannot decode
 */
record SessionRow(
    String secret,
    Instant created,
    Instant accessed,
    Duration timeout,
    String principal,
    Map<String, byte[]> attributes) {
  static final Codec<SessionRow> CODEC = Codec.of(SessionRow::encode, SessionRow::decode);

  private static final int FORMAT = 1;
  private static final Duration RENEWAL_INTERVAL_MAX = Duration.ofMinutes(1);
  private static final int RENEWALS_PER_TIMEOUT = 30;

  /** Longer timeouts mean no expiry, because a TTL is limited to ten years. */
  private static final Duration TIMEOUT_MAX = Duration.ofDays(3600);

  /** Returns the time for which further accesses need no renewal. */
  Duration renewalInterval() {
    Duration share = timeout.dividedBy(RENEWALS_PER_TIMEOUT);
    return share.isNegative() || share.compareTo(RENEWAL_INTERVAL_MAX) > 0
        ? RENEWAL_INTERVAL_MAX
        : share;
  }

  /** Returns a TTL that also covers the accesses until the next renewal, or zero for no expiry. */
  Duration ttl() {
    return timeout.isNegative() || timeout.compareTo(TIMEOUT_MAX) > 0
        ? Duration.ZERO
        : Duration.ofMillis(Math.max(1, timeout.plus(renewalInterval()).toMillis()));
  }

  /** Returns the part of {@link #ttl} that the session has not yet spent idle. */
  Duration remainingTtl() {
    if (ttl().isZero()) {
      return Duration.ZERO;
    }
    long idle = Math.max(0, Duration.between(accessed, Instant.now()).toMillis());
    return Duration.ofMillis(
        isExpired(accessed, timeout) ? 1 : Math.max(1, ttl().toMillis() - idle));
  }

  static boolean isExpired(Instant accessed, Duration timeout) {
    return !timeout.isNegative()
        && Duration.between(accessed, Instant.now()).compareTo(timeout) >= 0;
  }

  SessionRow accessedAt(Instant time) {
    return new SessionRow(secret, created, time, timeout, principal, attributes);
  }

  private byte[] encode() {
    var bytes = new ByteArrayOutputStream();
    try (var out = new DataOutputStream(bytes)) {
      out.writeByte(FORMAT);
      out.writeUTF(secret);
      out.writeLong(created.toEpochMilli());
      out.writeLong(accessed.toEpochMilli());
      out.writeUTF(timeout.toString());
      out.writeUTF(principal);
      for (Map.Entry<String, byte[]> attribute : attributes.entrySet()) {
        out.writeUTF(attribute.getKey());
        out.writeInt(attribute.getValue().length);
        out.write(attribute.getValue());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  private static SessionRow decode(byte[] bytes) {
    try (var in = new DataInputStream(new ByteArrayInputStream(bytes))) {
      if (in.readByte() != FORMAT) {
        throw new IOException("unknown session format " + bytes[0]);
      }
      return new SessionRow(
          in.readUTF(),
          Instant.ofEpochMilli(in.readLong()),
          Instant.ofEpochMilli(in.readLong()),
          Duration.parse(in.readUTF()),
          in.readUTF(),
          readAttributes(in));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Map<String, byte[]> readAttributes(DataInputStream in) throws IOException {
    Map<String, byte[]> attributes = new HashMap<>();
    while (in.available() > 0) {
      attributes.put(in.readUTF(), in.readNBytes(in.readInt()));
    }
    return attributes;
  }
}

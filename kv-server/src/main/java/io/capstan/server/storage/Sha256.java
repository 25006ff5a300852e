package io.capstan.server.storage;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** A factory for SHA-256, which every Java platform supports. */
public final class Sha256 {
  private Sha256() {}

  /** Returns a new digest. */
  public static MessageDigest begin() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every Java platform has SHA-256", e);
    }
  }
}

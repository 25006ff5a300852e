package io.capstan.client.fake;

/** A fake node's scripted handling of digest requests. */
public enum DigestScript {
  /** Arms the digest, and responds when the mark arrives. */
  HONEST,
  /** Arms the digest, but returns no shard hashes. */
  WITHHELD,
  /** Arms the digest, then fails immediately with OVERLOADED. */
  REFUSED,
  /** Never responds. */
  SILENT
}

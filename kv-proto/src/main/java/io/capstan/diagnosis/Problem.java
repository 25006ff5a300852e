package io.capstan.diagnosis;

/**
 * Something that is wrong with a cluster. The texts never contain keys, values or user names.
 *
 * @param check the topic, such as "disk", or the node's id if a node is down or not ready
 * @param text what was observed, in whole sentences
 * @param remedy what to do about it
 */
public record Problem(Severity severity, String check, String text, String remedy) {
  /** The urgency of a problem, the highest first. */
  public enum Severity {
    /** A node or a part of the data is out of service, or soon will be. */
    CRITICAL,
    /** The cluster serves requests, but slowly or at risk. */
    WARNING,
    /** A state that may be intended, but is worth knowing during an incident. */
    NOTICE
  }
}

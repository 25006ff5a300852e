package io.capstan.client.shell.bulk.load;

import io.capstan.session.ClusterIncarnation;

/**
 * The identity and progress of a load, saved so that it can be resumed.
 *
 * @param file the input file's fingerprint at the checkpointed position
 */
record Checkpoint(Target target, Fingerprint file, LoadProgress progress) {
  /**
   * The destination and parsing options of a load.
   *
   * @param clusterIncarnation distinguishes clusters with the same ID; may be unknown
   * @param incarnation the keyspace's incarnation
   * @param options all options that affect how the file is parsed into rows
   */
  record Target(
      String cluster, long clusterIncarnation, String keyspace, int incarnation, String options) {
    /** Describes how this target differs from another. The result is empty if they match. */
    String differenceFrom(Target other) {
      if (!cluster.equals(other.cluster)) {
        return "into cluster " + cluster + ", and this is " + other.cluster;
      }
      if (ClusterIncarnation.differ(clusterIncarnation, other.clusterIncarnation)) {
        return "into another cluster that was named " + cluster + ", too";
      }
      if (!keyspace.equals(other.keyspace)) {
        return "into keyspace " + keyspace;
      }
      if (incarnation != other.incarnation) {
        return "into a keyspace " + keyspace + " that was dropped";
      }
      return options.equals(other.options)
          ? ""
          : "with other options: " + options + ", now " + other.options;
    }
  }
}

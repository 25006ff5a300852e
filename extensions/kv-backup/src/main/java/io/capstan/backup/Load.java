package io.capstan.backup;

import com.google.protobuf.ByteString;
import io.capstan.v1.Keyspace;
import io.capstan.v1.LoadFile;
import java.time.InstantSource;

/**
 * The ingestion of one keyspace of a backup into a keyspace that the cluster has closed for it.
 *
 * @param stamp the version of the rows, if the keyspace is EVENTUAL
 * @param clock the cluster's clock
 */
record Load(Keyspace source, Keyspace target, ByteString stamp, InstantSource clock) {
  /** Returns the part of a file's name that identifies this load. */
  LoadFile.Builder file() {
    return LoadFile.newBuilder()
        .setKeyspaceIncarnation(target.getIncarnation())
        .setLoad(target.getLoad().getId());
  }
}

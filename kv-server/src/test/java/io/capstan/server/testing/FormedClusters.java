package io.capstan.server.testing;

import io.capstan.log.v1.Bootstrap;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.server.metadata.MetadataTransition;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** A cache of initial cluster states. Building the hash ring takes longer than most tests do. */
public final class FormedClusters {
  private static final Map<Bootstrap, ClusterMetadata> FORMED = new ConcurrentHashMap<>();

  private FormedClusters() {}

  /** Returns the metadata of a cluster that has applied only this command. */
  public static ClusterMetadata of(Bootstrap bootstrap) {
    return FORMED.computeIfAbsent(bootstrap, FormedClusters::form);
  }

  private static ClusterMetadata form(Bootstrap bootstrap) {
    MetadataCommand command = MetadataCommand.newBuilder().setBootstrap(bootstrap).build();
    return MetadataTransition.apply(ClusterMetadata.getDefaultInstance(), command).getMetadata();
  }
}

package io.capstan.protocol;

import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;

/**
 * The keyspace that a caller requires.
 *
 * @param permanent the name, the mode and the other permanent properties, without options
 * @param options the required values of alterable options, without a name or pin. An unset option
 *     has its default in a new keyspace, and may have any value in an existing one
 */
public record KeyspaceDefinition(CreateKeyspaceRequest permanent, AlterKeyspaceRequest options) {
  public KeyspaceDefinition {
    if (permanent.hasOptions()
        || FeedOptions.areIn(FeedOptions.of(permanent))
        || options.getPin()) {
      throw new IllegalArgumentException(
          "set alterable options only in 'options', and pinning only in 'permanent'");
    }
    options = options.toBuilder().clearName().build();
  }

  /** Returns the definition of an existing keyspace, with the options that have been set. */
  public static KeyspaceDefinition of(Keyspace keyspace) {
    var permanent =
        CreateKeyspaceRequest.newBuilder()
            .setName(keyspace.getName())
            .setModeValue(keyspace.getModeValue())
            .setHashTags(keyspace.getHashTags())
            .setPinned(keyspace.getPinned())
            .setLinearizableRegister(keyspace.getLinearizableRegister())
            .setSiblings(keyspace.getSiblings());
    if (keyspace.hasHistory()) {
      permanent.setHistory(keyspace.getHistory());
    }
    var options = AlterKeyspaceRequest.newBuilder();
    keyspace
        .getOptions()
        .getAllFields()
        .forEach(
            (field, value) ->
                options.setField(
                    options.getDescriptorForType().findFieldByName(field.getName()), value));
    if (FeedOptions.isOn(keyspace)) {
      options.setFeedRetentionMillis(keyspace.getFeed().getRetentionMillis());
      if (keyspace.getFeed().getMaxBytes() != FeedOptions.BYTES_DEFAULT) {
        options.setFeedMaxBytes(keyspace.getFeed().getMaxBytes());
      }
    }
    return new KeyspaceDefinition(permanent.build(), options.build());
  }

  public String name() {
    return permanent.getName();
  }

  /** Returns the request that creates the keyspace. A conflict journal needs a second request. */
  public CreateKeyspaceRequest creation() {
    return permanent.toBuilder()
        // History implies pinning, also in releases that would refuse the flag.
        .setPinned(permanent.getPinned() && !permanent.hasHistory())
        .setFeedRetentionMillis(options.getFeedRetentionMillis())
        .setFeedMaxBytes(options.getFeedMaxBytes())
        .setOptions(
            KeyspaceOptions.newBuilder()
                .setDefaultLevel(options.getDefaultLevel())
                .setMaxValueBytes(options.getMaxValueBytes())
                .setReadQuorum(options.getReadQuorum())
                .setWriteQuorum(options.getWriteQuorum())
                .setMinWrite(options.getMinWrite())
                .setSyncIntervalMillis(options.getSyncIntervalMillis()))
        .build();
  }
}

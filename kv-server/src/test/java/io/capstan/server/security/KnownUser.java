package io.capstan.server.security;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.UserRecord;
import io.capstan.v1.Grant;
import io.capstan.v1.Role;
import io.capstan.v1.User;
import io.grpc.Context;

/** A user's plaintext token and metadata record. */
public record KnownUser(String token, UserRecord record) {
  /** Creates a user with a role in one keyspace. */
  public static KnownUser of(String name, Role role, String keyspace) {
    String token = Tokens.create(name);
    ByteString salt = Tokens.salt();
    UserRecord record =
        UserRecord.newBuilder()
            .setUser(
                User.newBuilder()
                    .setName(name)
                    .addGrants(Grant.newBuilder().setRole(role).setKeyspace(keyspace))
                    .setHasToken(true))
            .setSalt(salt)
            .setTokenHash(Tokens.hash(salt, token))
            .build();
    return new KnownUser(token, record);
  }

  /** Returns a gRPC context in which this user is the caller. */
  public Context context() {
    Caller caller =
        new Caller(record.getUser().getName(), Caller.Proof.TOKEN, record.getTokenHash(), "");
    return Context.ROOT.withValue(Caller.KEY, caller);
  }
}

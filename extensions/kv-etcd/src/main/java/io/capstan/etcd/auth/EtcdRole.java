package io.capstan.etcd.auth;

import com.google.protobuf.ByteString;
import io.capstan.v1.Grant;
import io.capstan.v1.User;
import io.etcd.jetcd.api.Permission;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** The fixed roles that represent Capstan's grants to etcd clients. Each covers all keys. */
enum EtcdRole {
  ADMIN,
  READ,
  /** The administrator of the whole cluster. */
  ROOT,
  WRITE;

  String etcdName() {
    return name().toLowerCase(Locale.ROOT);
  }

  Permission permission() {
    ByteString unbounded = ByteString.copyFrom(new byte[1]);
    return Permission.newBuilder()
        .setPermType(this == READ ? Permission.Type.READ : Permission.Type.READWRITE)
        .setKey(unbounded)
        .setRangeEnd(unbounded)
        .build();
  }

  static Optional<EtcdRole> named(String name) {
    return Stream.of(values()).filter(role -> role.etcdName().equals(name)).findFirst();
  }

  /** Returns the sorted names of a user's roles in a keyspace. */
  static List<String> namesOf(User user, String keyspace) {
    return user.getGrantsList().stream()
        .filter(grant -> grant.getKeyspace().isEmpty() || grant.getKeyspace().equals(keyspace))
        .flatMap(grant -> of(grant).stream())
        .map(EtcdRole::etcdName)
        .distinct()
        .sorted()
        .toList();
  }

  private static Optional<EtcdRole> of(Grant grant) {
    return switch (grant.getRole()) {
      case ROLE_ADMIN -> Optional.of(grant.getKeyspace().isEmpty() ? ROOT : ADMIN);
      case ROLE_WRITE -> Optional.of(WRITE);
      case ROLE_READ -> Optional.of(READ);
      case ROLE_BACKUP, ROLE_UNSPECIFIED, UNRECOGNIZED -> Optional.empty();
    };
  }
}

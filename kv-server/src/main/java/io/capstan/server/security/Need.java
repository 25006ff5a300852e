package io.capstan.server.security;

import io.capstan.v1.Role;

/**
 * What a request needs.
 *
 * @param role the least; UNSPECIFIED: being known
 * @param keyspace where; empty: in all
 * @param action for the audit log; empty: not written there unless it is refused
 */
public record Need(Role role, String keyspace, String action) {
  /** That the node knows who asks. */
  public static final Need KNOWN = new Need(Role.ROLE_UNSPECIFIED, "", "");

  /** Of a request of an application. */
  public static Need of(Role role, String keyspace) {
    return new Need(role, keyspace, "");
  }

  /** Of an administrator's action on the whole cluster. */
  public static Need admin(String action) {
    return new Need(Role.ROLE_ADMIN, "", action);
  }

  /** For a person. */
  String describe() {
    if (role == Role.ROLE_UNSPECIFIED) {
      return "to exist: an administrator makes users with kv user set";
    }
    if (role == Role.ROLE_BACKUP) {
      return "role 'backup', or 'admin' in all keyspaces";
    }
    String name = role.name().substring("ROLE_".length()).toLowerCase(java.util.Locale.ROOT);
    return "role '%s' %s"
        .formatted(name, keyspace.isEmpty() ? "in all keyspaces" : "in keyspace " + keyspace);
  }
}

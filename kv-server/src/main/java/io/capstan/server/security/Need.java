package io.capstan.server.security;

import io.capstan.v1.Role;

/**
 * The permission that a request requires.
 *
 * @param role the minimum role; UNSPECIFIED admits any known user
 * @param keyspace the keyspace in which the role is required, or empty for all keyspaces
 * @param action the description for the audit log; if empty, only denials are logged
 * @param details the action's parameters for the audit log, or empty
 */
public record Need(Role role, String keyspace, String action, String details) {
  /** Admits any known user. */
  public static final Need KNOWN = new Need(Role.ROLE_UNSPECIFIED, "", "");

  public Need(Role role, String keyspace, String action) {
    this(role, keyspace, action, "");
  }

  /** Returns the requirement for an application request, which is audited only if denied. */
  public static Need of(Role role, String keyspace) {
    return new Need(role, keyspace, "");
  }

  /** Returns the requirement for a cluster-wide administrative action. */
  public static Need admin(String action) {
    return new Need(Role.ROLE_ADMIN, "", action);
  }

  public Need withDetails(String details) {
    return new Need(role, keyspace, action, details);
  }

  String describe() {
    if (role == Role.ROLE_UNSPECIFIED) {
      return "an account; an administrator can create one with kv user set";
    }
    if (role == Role.ROLE_BACKUP) {
      return "role 'backup', or 'admin' in all keyspaces";
    }
    String name = role.name().substring("ROLE_".length()).toLowerCase(java.util.Locale.ROOT);
    return "role '%s' %s"
        .formatted(name, keyspace.isEmpty() ? "in all keyspaces" : "in keyspace " + keyspace);
  }
}

package io.capstan.etcd.json;

import static java.util.Map.entry;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The paths of etcd's JSON gateway. */
final class Routes {
  /** The current prefix, and those of etcd 3.3 and 3.2, which some clients still use by default. */
  private static final List<String> PREFIXES = List.of("/v3/", "/v3beta/", "/v3alpha/");

  static final Map<String, String> METHODS =
      Map.ofEntries(
          entry("kv/range", "Range"),
          entry("kv/put", "Put"),
          entry("kv/deleterange", "DeleteRange"),
          entry("kv/txn", "Txn"),
          entry("kv/compaction", "Compact"),
          entry("watch", "Watch"),
          entry("lease/grant", "LeaseGrant"),
          entry("lease/revoke", "LeaseRevoke"),
          entry("kv/lease/revoke", "LeaseRevoke"),
          entry("lease/keepalive", "LeaseKeepAlive"),
          entry("lease/timetolive", "LeaseTimeToLive"),
          entry("kv/lease/timetolive", "LeaseTimeToLive"),
          entry("lease/leases", "LeaseLeases"),
          entry("kv/lease/leases", "LeaseLeases"),
          entry("cluster/member/add", "MemberAdd"),
          entry("cluster/member/remove", "MemberRemove"),
          entry("cluster/member/update", "MemberUpdate"),
          entry("cluster/member/list", "MemberList"),
          entry("cluster/member/promote", "MemberPromote"),
          entry("maintenance/alarm", "Alarm"),
          entry("maintenance/status", "Status"),
          entry("maintenance/defragment", "Defragment"),
          entry("maintenance/hash", "Hash"),
          entry("maintenance/hashkv", "HashKV"),
          entry("maintenance/snapshot", "Snapshot"),
          entry("maintenance/transfer-leadership", "MoveLeader"),
          entry("maintenance/downgrade", "Downgrade"),
          entry("auth/enable", "AuthEnable"),
          entry("auth/disable", "AuthDisable"),
          entry("auth/status", "AuthStatus"),
          entry("auth/authenticate", "Authenticate"),
          entry("auth/user/add", "UserAdd"),
          entry("auth/user/get", "UserGet"),
          entry("auth/user/list", "UserList"),
          entry("auth/user/delete", "UserDelete"),
          entry("auth/user/changepw", "UserChangePassword"),
          entry("auth/user/grant", "UserGrantRole"),
          entry("auth/user/revoke", "UserRevokeRole"),
          entry("auth/role/add", "RoleAdd"),
          entry("auth/role/get", "RoleGet"),
          entry("auth/role/list", "RoleList"),
          entry("auth/role/delete", "RoleDelete"),
          entry("auth/role/grant", "RoleGrantPermission"),
          entry("auth/role/revoke", "RoleRevokePermission"),
          entry("lock/lock", "Lock"),
          entry("lock/unlock", "Unlock"),
          entry("election/campaign", "Campaign"),
          entry("election/proclaim", "Proclaim"),
          entry("election/leader", "Leader"),
          entry("election/observe", "Observe"),
          entry("election/resign", "Resign"));

  private Routes() {}

  /** Returns the name of the gRPC method at a path, without its service. */
  static Optional<String> method(String path) {
    return PREFIXES.stream()
        .filter(path::startsWith)
        .findFirst()
        .map(prefix -> METHODS.get(path.substring(prefix.length())));
  }
}

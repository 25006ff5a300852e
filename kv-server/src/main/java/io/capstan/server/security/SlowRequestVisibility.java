package io.capstan.server.security;

import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Role;
import io.capstan.v1.SlowRequest;
import java.util.List;

/** The rules for who may see the keys and user names of slow requests. */
public final class SlowRequestVisibility {
  private SlowRequestVisibility() {}

  /**
   * Returns the requests as the caller may see them. A key needs the right to read its keyspace,
   * and another user's name needs an administrator. A node sees everything, and must apply these
   * rules itself before it passes the requests on.
   */
  public static List<SlowRequest> forCaller(
      List<SlowRequest> requests, Caller caller, Access access) {
    if (caller.proof() == Caller.Proof.NODE || access.permits(caller, Need.admin(""))) {
      return requests;
    }
    return requests.stream().map(request -> forUser(request, caller, access)).toList();
  }

  /** Returns a node's status with its slow requests as the caller may see them. */
  public static GetNodeStatusResponse forCaller(
      GetNodeStatusResponse status, Caller caller, Access access) {
    if (status.getSlowRequestsCount() == 0) {
      return status;
    }
    return status.toBuilder()
        .clearSlowRequests()
        .addAllSlowRequests(forCaller(status.getSlowRequestsList(), caller, access))
        .build();
  }

  /** Returns the requests without any key or user name. */
  public static List<SlowRequest> anonymous(List<SlowRequest> requests) {
    return requests.stream().map(each -> each.toBuilder().clearKey().clearUser().build()).toList();
  }

  private static SlowRequest forUser(SlowRequest request, Caller caller, Access access) {
    SlowRequest.Builder visible = request.toBuilder();
    if (request.getKeyspacesCount() == 0
        || !access.permits(caller, Need.of(Role.ROLE_READ, request.getKeyspaces(0)))) {
      visible.clearKey();
    }
    if (!request.getUser().equals(caller.name()) || !access.permits(caller, Need.KNOWN)) {
      visible.clearUser();
    }
    return visible.build();
  }
}

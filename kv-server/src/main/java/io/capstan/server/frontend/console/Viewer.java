package io.capstan.server.frontend.console;

import com.google.protobuf.ByteString;
import io.capstan.server.security.Access;
import io.capstan.server.security.Caller;
import io.capstan.server.security.Need;
import io.capstan.server.security.SlowRequestVisibility;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Role;
import io.capstan.v1.SlowRequest;
import java.util.List;

/** The rights of the person who looks at the console. Asking for them writes no audit record. */
record Viewer(Caller caller, Access access) {
  /** Returns a viewer who has no rights, even in a cluster without users. */
  static Viewer anonymous(String address, Access access) {
    return new Viewer(new Caller("", Caller.Proof.NONE, ByteString.EMPTY, address), access);
  }

  boolean mayRead(String keyspace) {
    return access.permits(caller, Need.of(Role.ROLE_READ, keyspace));
  }

  boolean isAdministrator() {
    return access.permits(caller, Need.of(Role.ROLE_ADMIN, ""));
  }

  List<SlowRequest> visible(List<SlowRequest> requests) {
    return SlowRequestVisibility.forCaller(requests, caller, access);
  }

  /** Writes a key if the viewer may read its keyspace. */
  void writeKey(JsonWriter json, String keyspace, ByteString key) {
    if (mayRead(keyspace)) {
      json.base64("key_base64", key.toByteArray());
    }
  }
}

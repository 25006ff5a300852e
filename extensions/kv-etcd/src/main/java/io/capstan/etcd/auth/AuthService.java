package io.capstan.etcd.auth;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.UnknownFieldSet;
import io.capstan.error.CapstanException;
import io.capstan.etcd.store.Calls;
import io.capstan.etcd.store.EtcdError;
import io.capstan.etcd.store.Stores;
import io.capstan.log.v1.UserRecord;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.security.Access;
import io.capstan.server.security.Authenticator;
import io.capstan.server.security.Caller;
import io.capstan.server.security.Need;
import io.capstan.v1.Role;
import io.etcd.jetcd.api.AuthEnableRequest;
import io.etcd.jetcd.api.AuthEnableResponse;
import io.etcd.jetcd.api.AuthGrpc;
import io.etcd.jetcd.api.AuthRoleGetResponse;
import io.etcd.jetcd.api.AuthRoleListResponse;
import io.etcd.jetcd.api.AuthUserGetResponse;
import io.etcd.jetcd.api.AuthUserListResponse;
import io.etcd.jetcd.api.AuthenticateRequest;
import io.etcd.jetcd.api.AuthenticateResponse;
import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCalls;
import java.util.HashSet;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** etcd's Auth service, as a read-only view of the cluster's users. Thread-safe. */
public final class AuthService implements BindableService {
  private static final Need ADMINISTRATOR = Need.of(Role.ROLE_ADMIN, "");

  /** jetcd has no classes for AuthStatus. Its messages are AuthEnable's with additional fields. */
  private static final MethodDescriptor<AuthEnableRequest, AuthEnableResponse> AUTH_STATUS =
      AuthGrpc.getAuthEnableMethod().toBuilder()
          .setFullMethodName(AuthGrpc.SERVICE_NAME + "/AuthStatus")
          .setSchemaDescriptor(null)
          .build();

  private static final int FIELD_ENABLED = 2;

  private final Authenticator authenticator;
  private final Access access;
  private final Supplier<ClusterState> cluster;
  private final Stores stores;

  public AuthService(Authenticator authenticator, Stores stores) {
    this.authenticator = authenticator;
    this.access = stores.backend().access();
    this.cluster = stores.backend().view();
    this.stores = stores;
  }

  @Override
  public ServerServiceDefinition bindService() {
    var service = ServerServiceDefinition.builder(AuthGrpc.SERVICE_NAME);
    var unsupported = new HashSet<>(AuthGrpc.getServiceDescriptor().getMethods());
    for (ServerMethodDefinition<?, ?> method :
        List.of(
            unary(AuthGrpc.getAuthenticateMethod(), this::authenticate),
            unary(AUTH_STATUS, request -> status()),
            unary(AuthGrpc.getUserGetMethod(), request -> user(request.getName())),
            unary(AuthGrpc.getUserListMethod(), request -> users()),
            unary(AuthGrpc.getRoleGetMethod(), request -> role(request.getRole())),
            unary(AuthGrpc.getRoleListMethod(), request -> roles()))) {
      service.addMethod(method);
      unsupported.remove(method.getMethodDescriptor());
    }
    unsupported.forEach(method -> service.addMethod(refused(method)));
    return service.build();
  }

  /**
   * Returns the password, which is the user's token, as the etcd token. Every node can therefore
   * verify it without shared state, and it expires and is revoked together with the user's token.
   */
  private AuthenticateResponse authenticate(AuthenticateRequest request) {
    if (!authenticator.required()) {
      // After this error, a client that has a user name continues without it.
      throw EtcdError.AUTH_NOT_ENABLED.exception();
    }
    try {
      authenticator.logIn(
          request.getName(),
          request.getPassword(),
          Caller.current().address(),
          AuthGrpc.getAuthenticateMethod().getFullMethodName());
    } catch (CapstanException refusal) {
      throw EtcdError.AUTH_FAILED.exception();
    }
    return AuthenticateResponse.newBuilder()
        .setHeader(stores.header(0))
        .setToken(request.getPassword())
        .build();
  }

  private AuthEnableResponse status() {
    var enabled = UnknownFieldSet.Field.newBuilder().addVarint(authenticator.required() ? 1 : 0);
    return AuthEnableResponse.newBuilder()
        .setHeader(stores.header(0))
        .setUnknownFields(
            UnknownFieldSet.newBuilder().addField(FIELD_ENABLED, enabled.build()).build())
        .build();
  }

  private AuthUserGetResponse user(String name) {
    Caller caller = Caller.current();
    access.check(caller, caller.name().equals(name) ? Need.KNOWN : ADMINISTRATOR);
    UserRecord user = cluster.get().user(name).orElseThrow(() -> notFound("user"));
    return AuthUserGetResponse.newBuilder()
        .setHeader(stores.header(0))
        .addAllRoles(EtcdRole.namesOf(user.getUser(), stores.keyspace()))
        .build();
  }

  private AuthUserListResponse users() {
    access.check(Caller.current(), ADMINISTRATOR);
    List<UserRecord> users = cluster.get().metadata().getUsersList();
    return AuthUserListResponse.newBuilder()
        .setHeader(stores.header(0))
        .addAllUsers(users.stream().map(user -> user.getUser().getName()).sorted().toList())
        .build();
  }

  private AuthRoleGetResponse role(String name) {
    EtcdRole role = EtcdRole.named(name).orElseThrow(() -> notFound("role"));
    return AuthRoleGetResponse.newBuilder()
        .setHeader(stores.header(0))
        .addPerm(role.permission())
        .build();
  }

  private AuthRoleListResponse roles() {
    return AuthRoleListResponse.newBuilder()
        .setHeader(stores.header(0))
        .addAllRoles(Stream.of(EtcdRole.values()).map(EtcdRole::etcdName).toList())
        .build();
  }

  private static StatusRuntimeException notFound(String kind) {
    return Status.FAILED_PRECONDITION
        .withDescription("etcdserver: " + kind + " name not found")
        .asRuntimeException();
  }

  private static <Q, A> ServerMethodDefinition<Q, A> unary(
      MethodDescriptor<Q, A> method, Function<Q, A> handler) {
    return ServerMethodDefinition.create(
        method,
        ServerCalls.asyncUnaryCall((request, answer) ->
            Calls.answer(answer, completedFuture(request).thenApply(handler))));
  }

  private static <Q, A> ServerMethodDefinition<Q, A> refused(MethodDescriptor<Q, A> method) {
    String name = String.valueOf(method.getBareMethodName());
    return ServerMethodDefinition.create(
        method,
        ServerCalls.asyncUnaryCall(
            (request, answer) -> Calls.refuse(answer, name, alternative(name))));
  }

  private static String alternative(String method) {
    return switch (method) {
      case "AuthEnable", "AuthDisable" ->
          "a node with TLS requires authentication unless it has users=false; manage users with kv user";
      case "UserAdd" -> "create the user with kv user set, and its password with kv user token";
      case "UserDelete" -> "use kv user remove";
      case "UserChangePassword" ->
          "the password is the user's token; replace it with kv user token";
      default -> "roles are fixed and cover the whole keyspace; grant them with kv user set";
    };
  }
}

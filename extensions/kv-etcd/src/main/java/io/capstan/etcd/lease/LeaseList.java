package io.capstan.etcd.lease;

import com.google.protobuf.UnknownFieldSet;
import io.capstan.etcd.store.MemoryAccount;
import io.capstan.etcd.store.Store;
import io.capstan.etcd.store.Stores;
import io.capstan.v1.Lease;
import io.etcd.jetcd.api.LeaseGrpc;
import io.etcd.jetcd.api.LeaseRevokeRequest;
import io.etcd.jetcd.api.LeaseRevokeResponse;
import io.grpc.BindableService;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCalls;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The LeaseLeases method, which is missing from jetcd's generated classes. Its request is empty.
 * Its response is a LeaseRevoke response with an additional repeated field of messages that each
 * hold a lease id.
 */
public final class LeaseList {
  private static final int FIELD_LEASES = 2;

  private static final MethodDescriptor<LeaseRevokeRequest, LeaseRevokeResponse> METHOD =
      LeaseGrpc.getLeaseRevokeMethod().toBuilder()
          .setFullMethodName(LeaseGrpc.SERVICE_NAME + "/LeaseLeases")
          .setSchemaDescriptor(null)
          .build();

  private LeaseList() {}

  /** Returns the Lease service with this method added. */
  public static BindableService addedTo(LeaseService service, Stores stores) {
    var all = ServerServiceDefinition.builder(LeaseGrpc.SERVICE_NAME);
    service.bindService().getMethods().forEach(all::addMethod);
    all.addMethod(
        METHOD,
        ServerCalls.asyncUnaryCall((request, answer) ->
            stores.answerWithinBudget(
                answer,
                (store, account) ->
                    account.assemble(
                        () -> from(0, store, account, UnknownFieldSet.Field.newBuilder())))));
    return all::build;
  }

  private static CompletionStage<LeaseRevokeResponse> from(
      long start, Store store, MemoryAccount account, UnknownFieldSet.Field.Builder leases) {
    return store
        .history()
        .leases(start)
        .thenCompose(page -> {
          account.charge((long) page.getLeases().getLeasesCount() * MemoryAccount.ROW_BYTES);
          for (Lease lease : page.getLeases().getLeasesList()) {
            leases.addLengthDelimited(
                LeaseRevokeRequest.newBuilder().setID(lease.getId()).build().toByteString());
          }
          long next = page.getLeases().getNext();
          return next != 0
              ? from(next, store, account, leases)
              : CompletableFuture.completedFuture(
                  LeaseRevokeResponse.newBuilder()
                      .setHeader(store.header(page.getRevision()))
                      .setUnknownFields(
                          UnknownFieldSet.newBuilder()
                              .addField(FIELD_LEASES, leases.build())
                              .build())
                      .build());
        });
  }
}

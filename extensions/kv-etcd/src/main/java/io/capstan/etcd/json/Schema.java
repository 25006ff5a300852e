package io.capstan.etcd.json;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.TextFormat;
import io.etcd.jetcd.api.CampaignRequest;
import io.etcd.jetcd.api.Compare;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.lock.LockRequest;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The message types of etcd 3.5. jetcd's generated classes lack a few fields and methods. The
 * services treat those as unknown fields, by number, but JSON needs their names.
 */
final class Schema {
  private static final String ADDITIONS =
      """
      message_type { name: "Compare"
        field { name: "lease" number: 8 type: TYPE_INT64 oneof_index: 0 } }
      message_type { name: "WatchCreateRequest"
        field { name: "watch_id" number: 7 type: TYPE_INT64 }
        field { name: "fragment" number: 8 type: TYPE_BOOL } }
      message_type { name: "WatchResponse"
        field { name: "fragment" number: 7 type: TYPE_BOOL } }
      message_type { name: "LeaseLeasesRequest" }
      message_type { name: "LeaseStatus"
        field { name: "ID" number: 1 type: TYPE_INT64 } }
      message_type { name: "LeaseLeasesResponse"
        field { name: "header" number: 1 type_name: "ResponseHeader" }
        field { name: "leases" number: 2 type_name: "LeaseStatus" label: LABEL_REPEATED } }
      message_type { name: "AuthStatusRequest" }
      message_type { name: "AuthStatusResponse"
        field { name: "header" number: 1 type_name: "ResponseHeader" }
        field { name: "enabled" number: 2 type: TYPE_BOOL } }
      service { name: "Additions"
        method { name: "LeaseLeases"
          input_type: "LeaseLeasesRequest" output_type: "LeaseLeasesResponse" }
        method { name: "AuthStatus"
          input_type: "AuthStatusRequest" output_type: "AuthStatusResponse" } }
      """;

  private static final int COMPARE_TARGET_LEASE = 4;

  /** The methods by name, which is unique across etcd's services. */
  private static final Map<String, MethodDescriptor> METHODS =
      Stream.of(
              extend(RangeRequest.getDescriptor().getFile()),
              LockRequest.getDescriptor().getFile(),
              CampaignRequest.getDescriptor().getFile())
          .flatMap(file -> file.getServices().stream())
          .flatMap(service -> service.getMethods().stream())
          .collect(Collectors.toUnmodifiableMap(MethodDescriptor::getName, method -> method));

  private Schema() {}

  static Descriptor request(String method) {
    return Objects.requireNonNull(METHODS.get(method), method).getInputType();
  }

  static Descriptor response(String method) {
    return Objects.requireNonNull(METHODS.get(method), method).getOutputType();
  }

  private static FileDescriptor extend(FileDescriptor original) {
    try {
      FileDescriptorProto additions = TextFormat.parse(ADDITIONS, FileDescriptorProto.class);
      var file = original.toProto().toBuilder().addAllService(additions.getServiceList());
      additions.getMessageTypeList().forEach(type -> message(file, type.getName()).mergeFrom(type));
      message(file, "Compare")
          .getEnumTypeBuilder(Compare.CompareTarget.getDescriptor().getIndex())
          .addValueBuilder()
          .setName("LEASE")
          .setNumber(COMPARE_TARGET_LEASE);
      return FileDescriptor.buildFrom(
          file.build(), original.getDependencies().toArray(FileDescriptor[]::new));
    } catch (TextFormat.ParseException | DescriptorValidationException e) {
      throw new IllegalStateException("the additions conflict with this version of jetcd", e);
    }
  }

  private static DescriptorProto.Builder message(FileDescriptorProto.Builder file, String name) {
    return file.getMessageTypeBuilderList().stream()
        .filter(type -> type.getName().equals(name))
        .findFirst()
        .orElseGet(file::addMessageTypeBuilder);
  }
}

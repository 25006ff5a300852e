package io.capstan.server.strong.raft.transport;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.capstan.peer.v1.DiskCheckRequest;
import io.capstan.peer.v1.DiskCheckResponse;
import io.capstan.peer.v1.FreshnessRequest;
import io.capstan.peer.v1.FreshnessResponse;
import io.capstan.peer.v1.RaftMessage.Kind;
import io.capstan.peer.v1.TermCheckRequest;
import io.capstan.peer.v1.TermCheckResponse;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.apache.ratis.thirdparty.com.google.protobuf.Parser;

/** A kind of request between Raft peers, with its encodings and its method of the handler. */
public record RaftMethod<Q, R>(
    Kind kind,
    Codec<Q> requests,
    Codec<R> replies,
    BiFunction<RaftHandler, Q, CompletableFuture<R>> handling) {
  public static final RaftMethod<AppendEntriesRequestProto, AppendEntriesReplyProto>
      APPEND_ENTRIES =
          ofRatis(
              Kind.KIND_APPEND_ENTRIES,
              AppendEntriesRequestProto.parser(),
              AppendEntriesReplyProto.parser(),
              RaftHandler::appendEntries);
  public static final RaftMethod<RequestVoteRequestProto, RequestVoteReplyProto> REQUEST_VOTE =
      ofRatis(
          Kind.KIND_REQUEST_VOTE,
          RequestVoteRequestProto.parser(),
          RequestVoteReplyProto.parser(),
          RaftHandler::requestVote);
  public static final RaftMethod<InstallSnapshotRequestProto, InstallSnapshotReplyProto>
      INSTALL_SNAPSHOT =
          ofRatis(
              Kind.KIND_INSTALL_SNAPSHOT,
              InstallSnapshotRequestProto.parser(),
              InstallSnapshotReplyProto.parser(),
              RaftHandler::installSnapshot);
  public static final RaftMethod<StartLeaderElectionRequestProto, StartLeaderElectionReplyProto>
      START_ELECTION =
          ofRatis(
              Kind.KIND_START_ELECTION,
              StartLeaderElectionRequestProto.parser(),
              StartLeaderElectionReplyProto.parser(),
              RaftHandler::startElection);
  public static final RaftMethod<RaftRpcRequestProto, RaftRpcReplyProto> ANNOUNCE_READERS =
      ofRatis(
          Kind.KIND_ANNOUNCE_READERS,
          RaftRpcRequestProto.parser(),
          RaftRpcReplyProto.parser(),
          RaftHandler::announceReaders);
  public static final RaftMethod<RaftRpcRequestProto, RaftRpcReplyProto> MAJORITY_CHECK =
      ofRatis(
          Kind.KIND_MAJORITY_CHECK,
          RaftRpcRequestProto.parser(),
          RaftRpcReplyProto.parser(),
          RaftHandler::majorityCheck);

  public static final RaftMethod<TermCheckRequest, TermCheckResponse> TERM_CHECK =
      new RaftMethod<>(
          Kind.KIND_TERM_CHECK,
          new Codec<>(TermCheckRequest::toByteArray, TermCheckRequest::parseFrom),
          new Codec<>(TermCheckResponse::toByteArray, TermCheckResponse::parseFrom),
          RaftHandler::termCheck);
  public static final RaftMethod<DiskCheckRequest, DiskCheckResponse> DISK_CHECK =
      new RaftMethod<>(
          Kind.KIND_DISK_CHECK,
          new Codec<>(DiskCheckRequest::toByteArray, DiskCheckRequest::parseFrom),
          new Codec<>(DiskCheckResponse::toByteArray, DiskCheckResponse::parseFrom),
          RaftHandler::diskCheck);

  public static final RaftMethod<FreshnessRequest, FreshnessResponse> FRESHNESS =
      new RaftMethod<>(
          Kind.KIND_FRESHNESS,
          new Codec<>(FreshnessRequest::toByteArray, FreshnessRequest::parseFrom),
          new Codec<>(FreshnessResponse::toByteArray, FreshnessResponse::parseFrom),
          RaftHandler::freshness);

  public static final RaftMethod<AppendEntriesRequestProto, RaftRpcReplyProto> COMMIT_NOTICE =
      ofRatis(
          Kind.KIND_COMMIT_NOTICE,
          AppendEntriesRequestProto.parser(),
          RaftRpcReplyProto.parser(),
          RaftHandler::commitNotice);

  /** The encoding of a message. Ratis's messages use a relocated copy of Protocol Buffers. */
  record Codec<T>(Function<T, byte[]> encoder, Decoder<T> decoder) {
    ByteString encode(T message) {
      return UnsafeByteOperations.unsafeWrap(encoder.apply(message));
    }

    T decode(ByteString bytes) throws IOException {
      return decoder.decode(bytes.toByteArray());
    }
  }

  interface Decoder<T> {
    T decode(byte[] bytes) throws IOException;
  }

  private static <Q extends MessageLite, R extends MessageLite> RaftMethod<Q, R> ofRatis(
      Kind kind,
      Parser<Q> requests,
      Parser<R> replies,
      BiFunction<RaftHandler, Q, CompletableFuture<R>> handling) {
    return new RaftMethod<>(
        kind,
        new Codec<>(MessageLite::toByteArray, requests::parseFrom),
        new Codec<>(MessageLite::toByteArray, replies::parseFrom),
        handling);
  }

  static RaftMethod<?, ?> of(Kind kind) throws IOException {
    return switch (kind) {
      case KIND_APPEND_ENTRIES -> APPEND_ENTRIES;
      case KIND_REQUEST_VOTE -> REQUEST_VOTE;
      case KIND_INSTALL_SNAPSHOT -> INSTALL_SNAPSHOT;
      case KIND_START_ELECTION -> START_ELECTION;
      case KIND_MAJORITY_CHECK -> MAJORITY_CHECK;
      case KIND_ANNOUNCE_READERS -> ANNOUNCE_READERS;
      case KIND_TERM_CHECK -> TERM_CHECK;
      case KIND_DISK_CHECK -> DISK_CHECK;
      case KIND_FRESHNESS -> FRESHNESS;
      case KIND_COMMIT_NOTICE -> COMMIT_NOTICE;
      case KIND_UNSPECIFIED, UNRECOGNIZED -> throw new IOException("unknown kind of request");
    };
  }

  /** Passes a request to the handler. An exception fails only this request. */
  CompletableFuture<R> handle(RaftHandler handler, Q request) {
    try {
      return handling.apply(handler, request);
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }
}

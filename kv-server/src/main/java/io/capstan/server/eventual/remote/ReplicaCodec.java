package io.capstan.server.eventual.remote;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.KeyRowsAnswer;
import io.capstan.peer.v1.OtherRows;
import io.capstan.peer.v1.ReplicaRow;
import io.capstan.peer.v1.RowPageAnswer;
import io.capstan.peer.v1.StoredRows;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.core.quorum.LastWriteWins.Fate;
import io.capstan.server.eventual.quorum.KeyRows;
import io.capstan.server.eventual.quorum.KnownRows;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.eventual.quorum.Stored;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import io.capstan.version.Version;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The codec for rows exchanged between replicas. */
public final class ReplicaCodec {
  private ReplicaCodec() {}

  public static ReplicaRow encode(Row row) {
    ReplicaRow.Builder encoded =
        ReplicaRow.newBuilder()
            .setFlags(row.flags())
            .setExpiresAtMillis(row.expiryMillis())
            .setVersion(UnsafeByteOperations.unsafeWrap(row.version().toBytes()))
            .setPayload(row.payload());
    Stamp seen = row.seen();
    if (seen != null) {
      encoded.setSeenVersion(UnsafeByteOperations.unsafeWrap(seen.toBytes()));
    }
    return encoded.build();
  }

  static ReplicaRow encode(Optional<Row> row) {
    return row.map(ReplicaCodec::encode).orElse(ReplicaRow.getDefaultInstance());
  }

  /**
   * Decodes a row produced by {@link #encode}.
   *
   * @return the row, or empty if the message represents no row
   * @throws CapstanException MALFORMED_FRAME if it is not a valid row of an EVENTUAL keyspace
   */
  static Optional<Row> decode(ReplicaRow row) {
    ByteString version = row.getVersion();
    if (version.isEmpty()) {
      return Optional.empty();
    }
    Stamp seen = row.getSeenVersion().isEmpty() ? null : stamp(row.getSeenVersion());
    return Optional.of(
        new Row(row.getFlags(), row.getExpiresAtMillis(), stamp(version), row.getPayload(), seen));
  }

  private static Stamp stamp(ByteString version) {
    try {
      if (Version.parse(version.toByteArray()) instanceof Stamp stamp) {
        return stamp;
      }
    } catch (IllegalArgumentException e) {
      throw malformed(String.valueOf(e.getMessage()));
    }
    throw malformed("its version is not a stamp");
  }

  static io.capstan.peer.v1.Stored encode(Stored stored) {
    return io.capstan.peer.v1.Stored.newBuilder()
        .setSuperseded(stored.superseded())
        .setExisted(stored.hadValue())
        .build();
  }

  static Stored decode(io.capstan.peer.v1.Stored stored) {
    return new Stored(stored.getSuperseded() ? Fate.SUPERSEDED : Fate.STORED, stored.getExisted());
  }

  static List<Stored> decode(StoredRows answer, int rows) {
    if (answer.getResultsCount() != rows) {
      throw malformed("the numbers of rows and results differ");
    }
    return answer.getResultsList().stream().map(ReplicaCodec::decode).toList();
  }

  static KeyRowsAnswer encode(KeyRows rows) {
    var answer = KeyRowsAnswer.newBuilder();
    for (int i = 0; i < rows.size(); i++) {
      answer.addRows(encode(Optional.ofNullable(rows.row(i))));
      if (!rows.has(i)) {
        answer.addSkipped(i);
      }
    }
    return answer.build();
  }

  static KeyRows decode(KeyRowsAnswer answer) {
    KeyRows rows = new KeyRows();
    int skipped = 0;
    for (int i = 0; i < answer.getRowsCount(); i++) {
      if (skipped < answer.getSkippedCount() && answer.getSkipped(skipped) == i) {
        skipped++;
        rows.skip();
      } else {
        rows.add(decode(answer.getRows(i)).orElse(null));
      }
    }
    return rows;
  }

  static RowPageAnswer encode(RowPage page) {
    var answer = RowPageAnswer.newBuilder();
    for (RowPage.Entry entry : page.rows()) {
      answer.addRowsBuilder().setKey(entry.key()).setRow(encode(entry.row()));
    }
    if (page.next() != null) {
      answer.setNext(page.next());
    }
    return answer.build();
  }

  static RowPage decode(RowPageAnswer answer) {
    List<RowPage.Entry> rows =
        answer.getRowsList().stream()
            .map(entry -> new RowPage.Entry(entry.getKey(), present(entry.getRow())))
            .toList();
    return new RowPage(rows, answer.getNext().isEmpty() ? null : answer.getNext());
  }

  static OtherRows encode(KnownRows.Others others, boolean timesOnly) {
    var answer = OtherRows.newBuilder().addAllMissing(others.missing());
    if (!timesOnly) {
      return answer.setRows(encode(others.rows())).build();
    }
    for (RowPage.Entry entry : others.rows().rows()) {
      answer.addKeys(entry.key()).addTimes(LastWriteWins.stamp(entry.row()).time().value());
    }
    return answer.setRows(encode(new RowPage(List.of(), others.next()))).build();
  }

  /**
   * Decodes either form: an earlier release sends full stamps even if only times were requested.
   */
  static KnownRows.Others decode(OtherRows answer) {
    if (answer.getKeysCount() != answer.getTimesCount()) {
      throw malformed("the numbers of keys and times differ");
    }
    RowPage page = decode(answer.getRows());
    List<RowPage.Entry> rows = new ArrayList<>(page.rows());
    for (int i = 0; i < answer.getKeysCount(); i++) {
      Stamp time = new Stamp(new HybridTime(answer.getTimes(i)), 0, 0, 0);
      rows.add(new RowPage.Entry(answer.getKeys(i), Row.of(time, ByteString.EMPTY)));
    }
    return new KnownRows.Others(
        new RowPage(rows, page.next()), Set.copyOf(answer.getMissingList()));
  }

  static Row present(ReplicaRow row) {
    return decode(row).orElseThrow(() -> malformed("it has no version"));
  }

  private static CapstanException malformed(String why) {
    return CapstanException.of(Failure.MALFORMED_FRAME, "a replica's row cannot be read: " + why);
  }
}

package io.capstan.faults;

import com.google.protobuf.ByteString;
import io.capstan.server.core.Row;
import io.capstan.server.strong.apply.RowReader;
import io.capstan.server.strong.apply.RowReader.At;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A reader that overlays uncommitted writes on the stored rows. */
record OverlaidRows(RowReader own, Overlay undecided) implements ForwardingRows {
  /** A lookup that returns null for a key without an uncommitted write. */
  interface Overlay {
    @Nullable Row get(int keyspaceIncarnation, ByteString key);
  }

  @Override
  public @Nullable Row get(int keyspaceIncarnation, ByteString key) {
    Row row = undecided.get(keyspaceIncarnation, key);
    return row == null ? own.get(keyspaceIncarnation, key) : row;
  }

  @Override
  public At<List<Optional<Row>>> getAll(int keyspaceIncarnation, List<ByteString> userKeys) {
    At<List<Optional<Row>>> found = own.getAll(keyspaceIncarnation, userKeys);
    List<Optional<Row>> rows = new ArrayList<>(found.rows());
    for (int i = 0; i < rows.size(); i++) {
      Row row = undecided.get(keyspaceIncarnation, userKeys.get(i));
      if (row != null) {
        rows.set(i, Optional.of(row));
      }
    }
    return new At<>(List.copyOf(rows), found.position());
  }
}

package io.capstan.client.shell.bulk.preview;

import io.capstan.client.shell.bulk.input.JsonRecordReader;
import io.capstan.client.shell.bulk.input.Position;
import io.capstan.client.shell.bulk.input.TextRecord;
import io.capstan.client.shell.bulk.mapping.JsonRows;
import io.capstan.client.shell.bulk.mapping.LoadPlan;
import io.capstan.client.shell.bulk.mapping.LoadedLine.RowToPut;
import io.capstan.client.shell.bulk.mapping.Origin;
import io.capstan.client.shell.bulk.mapping.RowMaker;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A pass over a whole JSON file. It finds truncation before anything is written, as well as missing
 * pages and metadata that a load drops. Not thread-safe.
 */
final class JsonSurvey {
  private static final JsonRows LEASE = new JsonRows("lease", "key");
  private static final JsonRows FLAGS = new JsonRows("flags", "key");
  private static final JsonRows HTTP_FLAGS = new JsonRows("Flags", "Key");
  private static final byte[] ZERO = {'0'};

  private long records;
  private long leased;
  private long flagged;
  private boolean hasValues;

  private JsonSurvey() {}

  static List<String> warnings(FileChannel file, Position start, LoadPlan plan) throws IOException {
    var survey = new JsonSurvey();
    var reader = new JsonRecordReader(file, start, plan.records());
    RowMaker maker = plan.rows(null);
    for (TextRecord record = reader.next(); record != null; record = reader.next()) {
      if (plan.origin() == Origin.ETCD) {
        survey.addEtcd(record, maker);
      } else if (plan.origin() == Origin.CONSUL
          && (isSet(FLAGS, record) || isSet(HTTP_FLAGS, record))) {
        survey.flagged++;
      }
    }
    List<String> warnings = survey.findings();
    reader
        .continuation()
        .ifPresent(member ->
            warnings.add(
                "the export is partial: its last page has \""
                    + member
                    + "\"; export without a limit, or load the remaining pages too"));
    return warnings;
  }

  private void addEtcd(TextRecord record, RowMaker maker) {
    records++;
    leased += isSet(LEASE, record) ? 1 : 0;
    hasValues =
        hasValues || !(maker.rowOf(record) instanceof RowToPut row) || row.value().length > 0;
  }

  /** Returns true if the member that {@code selector} takes as the key exists and is not zero. */
  private static boolean isSet(JsonRows selector, TextRecord record) {
    return selector.rowOf(record) instanceof RowToPut row && !Arrays.equals(row.key(), ZERO);
  }

  private List<String> findings() {
    List<String> warnings = new ArrayList<>();
    if (leased > 0) {
      warnings.add(
          leased
              + " of the keys had a lease, whose TTL is not in the export: once loaded, they are permanent");
    }
    if (flagged > 0) {
      warnings.add(flagged + " of the keys had Consul flags, which are not loaded");
    }
    if (records > 0 && !hasValues) {
      warnings.add(
          "every value is empty: if the export was made with --keys-only, repeat it without");
    }
    return warnings;
  }
}

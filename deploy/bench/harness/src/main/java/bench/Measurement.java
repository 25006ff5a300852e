package bench;

import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import org.HdrHistogram.Histogram;

/**
 * The result of one case.
 *
 * @param drained whether the operations in flight completed after the case had ended
 */
record Measurement(
    String label, Workload workload, int keys, Tally tally, Usage usage, boolean drained) {

  Measurement with(Workload otherWorkload, Tally otherTally) {
    return new Measurement(label, otherWorkload, keys, otherTally, usage, drained);
  }

  /** Returns the successful operations per second. */
  double throughput() {
    return tally.all().getTotalCount() / usage.elapsed();
  }

  /** Returns the fields for the results file. CPU usage is in cores. */
  Map<String, Object> fields() {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("label", label);
    fields.put("mix", workload.mix().name());
    fields.put("c", workload.inFlight());
    if (workload.rate() > 0) {
      fields.put("rate", workload.rate());
    } else if (workload.isSearch()) {
      fields.put("p99_limit_ms", RateSearch.P99_LIMIT_MILLIS);
    }
    fields.put("value", workload.valueBytes());
    fields.put("dist", workload.distribution());
    fields.put("keys", keys);
    fields.put("secs", usage.elapsed());
    addOutcomes(fields);
    addUsage(fields);
    return fields;
  }

  String describe() {
    if (workload.isIdle()) {
      return String.format(Locale.ROOT, "idle: %.3f cores", usage.servers() / usage.elapsed());
    }
    return String.format(
        Locale.ROOT,
        "%s, %s, %d in flight: %,.0f ops/s, p99 %.1f ms, %,d failed",
        workload.mix().name(),
        workload.distribution(),
        workload.inFlight(),
        throughput(),
        tally.all().getValueAtPercentile(99) / 1e6,
        tally.failures().count());
  }

  private void addOutcomes(Map<String, Object> fields) {
    Histogram all = tally.all();
    fields.put("ops", all.getTotalCount());
    fields.put("ops_s", Math.round(all.getTotalCount() / usage.elapsed()));
    addLatencies(fields, "", all);
    if (tally.puts().getTotalCount() > 0 && tally.gets().getTotalCount() > 0) {
      addLatencies(fields, "put_", tally.puts());
      addLatencies(fields, "get_", tally.gets());
    }
    fields.put("errors", tally.failures().count());
    fields.put("misses", tally.misses().get());
    tally.failures().last().ifPresent(failure -> fields.put("last_error", failure));
    if (!drained) {
      fields.put("warn", "not drained");
    }
  }

  private static void addLatencies(Map<String, Object> fields, String prefix, Histogram nanos) {
    fields.put(prefix + "p50_us", nanos.getValueAtPercentile(50) / 1000);
    fields.put(prefix + "p99_us", nanos.getValueAtPercentile(99) / 1000);
    fields.put(prefix + "p999_us", nanos.getValueAtPercentile(99.9) / 1000);
    fields.put(prefix + "max_us", nanos.getMaxValue() / 1000);
  }

  private void addUsage(Map<String, Object> fields) {
    double seconds = usage.elapsed();
    fields.put("client_cpu", usage.client() / seconds);
    fields.put("server_cpu", usage.servers() / seconds);
    fields.put("machine_cpu", usage.machine() / seconds);
    fields.put("other_cpu", (usage.machine() - usage.client() - usage.servers()) / seconds);
    fields.put("steal", usage.steal() / seconds);
    fields.put("wakeups_s", Math.round(usage.wakeUps().total() / seconds));
    fields.put("flush_s", Math.round(usage.io().flushes() / seconds));
    fields.put("read_bytes_s", Math.round(usage.io().read() / seconds));
    fields.put("disk_read_bytes_s", Math.round(usage.io().diskRead() / seconds));
    fields.put("disk_written_bytes_s", Math.round(usage.io().diskWritten() / seconds));
    fields.put("server_peak_mib", usage.serverPeakKib() / 1024);
  }
}

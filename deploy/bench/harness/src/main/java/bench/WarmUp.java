package bench;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The load that lets the JIT compile a store's and its client's code. A general load runs for half
 * of the time, and the cases share the rest, which warms paths such as those of a lone request.
 * Cases that leave expiring rows behind are omitted.
 */
record WarmUp(CaseRunner runner, List<Workload> cases) {
  /** A load that runs for a time, and returns its rate. */
  interface Window {
    double run(double seconds) throws InterruptedException;
  }

  /**
   * Repeats a window until its rate has leveled off, or the cap is reached.
   *
   * @return the fields that describe the warm-up in results
   */
  static Map<String, Object> untilLevel(Window window, double capSeconds)
      throws InterruptedException {
    Plateau plateau = new Plateau();
    while (!plateau.isReached() && plateau.seconds() < capSeconds) {
      plateau.add(window.run(Plateau.WINDOW_SECONDS));
    }
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("warm_up_s", plateau.seconds());
    fields.put("rising_s", plateau.risingSeconds());
    fields.put("warm_up_capped", !plateau.isReached());
    return fields;
  }

  /**
   * Runs the loads, and returns the geometric mean of their rates, so that a fast load does not
   * hide a slow one that is still improving. Loads with a fixed rate do not count.
   */
  double run(double seconds) throws InterruptedException {
    List<Workload> own =
        cases.stream().filter(each -> !each.isIdle() && each.mix().inserts() == 0).toList();
    double weights = own.isEmpty() ? seconds : seconds / 2;
    double logarithms = weights * Math.log(rate(generalLoad(), weights));
    for (Workload each : own) {
      double share = seconds / 2 / own.size();
      double rate = rate(each, share);
      if (each.rate() <= 0) {
        weights += share;
        logarithms += share * Math.log(rate);
      }
    }
    return Math.exp(logarithms / weights);
  }

  private double rate(Workload workload, double seconds) throws InterruptedException {
    long startNanos = System.nanoTime();
    return runner.warmUp(workload, seconds) * 1e9 / (System.nanoTime() - startNanos);
  }

  /** Returns a load of puts, gets and, if a case needs them, scans. Rows keep their size. */
  private Workload generalLoad() {
    if (cases.stream().anyMatch(each -> each.mix().isYcsb())) {
      return cases.get(0);
    }
    int bytes =
        cases.stream()
            .filter(each -> !each.isIdle())
            .mapToInt(Workload::valueBytes)
            .findFirst()
            .orElse(100);
    int scans = cases.stream().anyMatch(each -> each.mix().scans() > 0) ? 10 : 0;
    return new Workload(new Mix("warm-up", 30, scans, 0, 0, 0), bytes, false, 128, 0);
  }
}

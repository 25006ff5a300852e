package bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * A program that loads each node with its own {@code wrk} process, and prints one line of results
 * per interval. It exits with 1 if any request fails, also during the warm-up.
 */
@Command(name = "wrk")
public final class Wrk implements Callable<Integer> {
  private static final int CONNECTIONS_PER_NODE = 21;

  /** The line that rows.lua prints. */
  private static final Pattern RESULT = Pattern.compile("(?m)^result\t(\\S+)\t(\\S+)\t(\\d+)$");

  /** The total rate of some nodes, and the worst node's latency. */
  record Result(double rate, double p99Millis) {
    /**
     * Parses the output of one process.
     *
     * @throws IllegalStateException if a request failed, or none was answered
     */
    static Result parse(String output) {
      Matcher line = RESULT.matcher(output);
      if (!line.find() || !line.group(3).equals("0") || Double.parseDouble(line.group(1)) <= 0) {
        throw new IllegalStateException("requests of wrk failed:\n" + output);
      }
      return new Result(Double.parseDouble(line.group(1)), Double.parseDouble(line.group(2)));
    }

    Result plus(Result other) {
      return new Result(rate + other.rate, Math.max(p99Millis, other.p99Millis));
    }
  }

  @Option(names = "--script", required = true, description = "The path of rows.lua.")
  private String script;

  @Option(names = "--rows", required = true, description = "The number of loaded rows.")
  private String rows;

  @Option(names = "--warm-up-max", required = true, description = "Seconds for each method.")
  private int warmUpMax;

  @Option(names = "--intervals", required = true, description = "Intervals of each method.")
  private int intervals;

  @Option(names = "--seconds", required = true, description = "The length of an interval.")
  private int seconds;

  @Parameters(arity = "1..*", description = "The nodes' URLs.")
  private List<String> nodes;

  private Wrk() {}

  public static void main(String[] arguments) {
    System.exit(
        new CommandLine(new Wrk())
            .setExecutionExceptionHandler((failure, command, parsed) -> {
              System.err.println(failure.getMessage());
              return 1;
            })
            .execute(arguments));
  }

  @Override
  public Integer call() throws InterruptedException {
    for (String method : List.of("PUT", "GET")) {
      Map<String, Object> warmUp =
          WarmUp.untilLevel(window -> load(method, Math.round(window)).rate(), warmUpMax);
      for (int round = 1; round <= intervals; round++) {
        Map<String, Object> fields = fields(method, load(method, seconds));
        fields.putAll(warmUp);
        fields.put("round", round);
        System.out.println(Json.write(fields));
      }
    }
    return 0;
  }

  private Map<String, Object> fields(String method, Result result) {
    String mix = method.toLowerCase(Locale.ROOT);
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("label", "wrk-" + mix);
    fields.put("mix", mix);
    fields.put("c", CONNECTIONS_PER_NODE * nodes.size());
    fields.put("dist", "uniform");
    fields.put("ops_s", Math.round(result.rate()));
    fields.put("p99_us", Math.round(result.p99Millis() * 1000));
    return fields;
  }

  private Result load(String method, long duration) {
    List<Process> processes = new ArrayList<>();
    try {
      for (int node = 0; node < nodes.size(); node++) {
        processes.add(start(method, duration, node));
      }
      Result total = new Result(0, 0);
      for (Process process : processes) {
        total =
            total.plus(Result.parse(new String(process.getInputStream().readAllBytes(), UTF_8)));
      }
      return total;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      processes.forEach(Process::destroy);
    }
  }

  private Process start(String method, long duration, int node) throws IOException {
    List<String> command = new ArrayList<>(List.of("wrk", "--threads=1", "--timeout=15"));
    command.addAll(List.of("--connections=" + CONNECTIONS_PER_NODE, "--duration=" + duration));
    command.addAll(List.of("--script=" + script, nodes.get(node)));
    command.addAll(List.of("--", method, rows, Integer.toString(node)));
    return new ProcessBuilder(command).redirectErrorStream(true).start();
  }
}

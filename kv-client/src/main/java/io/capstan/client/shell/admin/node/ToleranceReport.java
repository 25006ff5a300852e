package io.capstan.client.shell.admin.node;

import io.capstan.client.shell.output.Table;
import io.capstan.util.JsonWriter;
import io.capstan.v1.FaultTolerance;
import java.io.PrintStream;
import java.util.List;
import java.util.function.Function;

/** The part of a plan's output that says which single losses each kind of request survives. */
record ToleranceReport(List<FaultTolerance> services) {
  private static final int NAMES_MAX = 3;

  void print(PrintStream out, boolean json) {
    boolean regions = services.stream().anyMatch(each -> each.getCriticalRegionsCount() > 0);
    if (json && regions) { // Scripts for clusters without regions expect a move on every line.
      JsonWriter.print(out, to -> to.objects("tolerance", services, ToleranceReport::write));
    } else if (!json && !services.isEmpty()) {
      var table = new Table("SURVIVES THE LOSS OF", "A NODE", "A ZONE", "A REGION");
      for (FaultTolerance service : services) {
        table.row(
            title(service),
            verdict(service, FaultTolerance::getCriticalNodesList),
            verdict(service, FaultTolerance::getCriticalZonesList),
            regions ? regionVerdict(service) : "-");
      }
      out.println();
      table.print(out);
    }
  }

  private static void write(JsonWriter json, FaultTolerance service) {
    json.field("service", service.getService())
        .array("critical_nodes", service.getCriticalNodesList())
        .array("critical_zones", service.getCriticalZonesList())
        .array("critical_regions", service.getCriticalRegionsList());
  }

  private static String title(FaultTolerance service) {
    return switch (service.getService()) {
      case "strong" -> "STRONG keyspaces";
      case "metadata" -> "metadata";
      default -> "EVENTUAL " + service.getService();
    };
  }

  private String regionVerdict(FaultTolerance service) {
    return service.getService().equals("local-majority") && service.getCriticalRegionsCount() == 0
        ? "yes, in the others"
        : verdict(service, FaultTolerance::getCriticalRegionsList);
  }

  private String verdict(FaultTolerance service, Function<FaultTolerance, List<String>> domains) {
    List<String> critical = domains.apply(service);
    if (critical.isEmpty()) {
      return "yes";
    }
    return critical.size() > NAMES_MAX
            || services.stream().map(domains).allMatch(critical::containsAll)
        ? "no"
        : "except " + String.join(", ", critical);
  }
}

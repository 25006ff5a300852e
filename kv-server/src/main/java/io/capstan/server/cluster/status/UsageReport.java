package io.capstan.server.cluster.status;

import io.capstan.server.coordinator.admission.RequestRates;
import io.capstan.server.observability.metrics.RecentRequests;
import io.capstan.server.observability.metrics.StalenessMeters;
import io.capstan.server.storage.files.DiskGuard;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import java.util.List;

/** The part of a node's status that describes its disk usage and request load. Thread-safe. */
public record UsageReport(
    DiskGuard disk,
    NodeSpace space,
    RequestedCompactions compactions,
    RecentRequests requests,
    RequestRates rates,
    StalenessMeters staleness) {
  void addTo(GetNodeStatusResponse.Builder status, GetNodeStatusRequest request) {
    status
        .setDiskFreeBytes(disk.usableBytes())
        .setDiskTotalBytes(disk.totalBytes())
        .setWritesRefusedForDisk(!disk.writesAllowed())
        .addAllHotKeys(request.getHotKeys() ? rates.hottest() : List.of())
        .addAllStaleness(staleness.totals())
        .addAllRequests(request.getRecentRequests() ? requests.all() : List.of(requests.now()));
    if (request.getSpace()) {
      status.getSpaceBuilder().addAllKeyspaces(space.keyspaces(request.getLimitedOnly()));
    }
    compactions.latest().ifPresent(status::setCompaction);
  }
}

package io.capstan.etcd.watch;

import io.capstan.etcd.store.Calls;
import io.capstan.etcd.store.EtcdError;
import io.capstan.runtime.Futures;
import io.grpc.Status;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;

/**
 * The periodic read that ends the streams which require a leader once this node cannot reach one.
 * One read serves all of them. Confined to the watch thread.
 */
final class LeaderProbe {
  private static final long PAUSE_MILLIS = 1_000;

  private final Executor watching;
  private final Set<WatchStream> streams = new LinkedHashSet<>();
  private boolean running;

  LeaderProbe(Executor watching) {
    this.watching = watching;
  }

  void add(WatchStream stream) {
    streams.add(stream);
    if (!running) {
      probe();
    }
  }

  void remove(WatchStream stream) {
    streams.remove(stream);
  }

  private void probe() {
    running = !streams.isEmpty();
    if (!running) {
      return;
    }
    WatchStream reader = streams.iterator().next();
    Futures.onCompletionAsync(
        reader.revisions(),
        watching,
        (revisions, failure) -> {
          Futures.onCompletionAsync(
              Calls.pause(PAUSE_MILLIS), watching, (paused, never) -> probe());
          if (failure != null) {
            failed(reader, failure);
          }
        });
  }

  private void failed(WatchStream reader, Throwable failure) {
    if (EtcdError.of(failure).getCode() == Status.Code.UNAVAILABLE) {
      List.copyOf(streams).forEach(stream -> stream.fail(EtcdError.NO_LEADER.exception()));
    } else if (streams.remove(reader)) {
      streams.add(reader); // Its user may lack the role, so another stream reads next.
    }
  }
}

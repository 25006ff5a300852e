package io.capstan.history;

import static java.util.Objects.requireNonNull;

import io.capstan.error.CapstanException;
import io.capstan.v1.ReadChanges;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The requests of readers that no {@link Tail} accepts. They do not wait for changes, identical
 * ones are sent once, and only a few per shard are in flight. Guarded by the dispatcher.
 */
final class CatchUpReads {
  static final int IN_FLIGHT_MAX = 32;

  private final ChangeDispatcher dispatcher;
  private final Map<ChangeDispatcher.Log, OfLog> logs = new HashMap<>();

  CatchUpReads(ChangeDispatcher dispatcher) {
    this.dispatcher = dispatcher;
  }

  void read(ChangeDispatcher.Log log, PendingPage reader) {
    OfLog reads = logs.computeIfAbsent(log, OfLog::new);
    reads.add(reader);
    reads.sendQueued();
  }

  private final class OfLog {
    private final ChangeDispatcher.Log log;
    private final Map<ReadChanges, List<PendingPage>> queued = new LinkedHashMap<>();
    private final Map<ReadChanges, List<PendingPage>> inFlight = new HashMap<>();

    OfLog(ChangeDispatcher.Log log) {
      this.log = log;
    }

    void add(PendingPage reader) {
      ReadChanges request = reader.request().toBuilder().clearWaitMillis().build();
      (inFlight.containsKey(request) ? inFlight : queued)
          .computeIfAbsent(request, any -> new ArrayList<>())
          .add(reader);
    }

    void sendQueued() {
      while (!queued.isEmpty() && inFlight.size() < IN_FLIGHT_MAX) {
        ReadChanges request = queued.keySet().iterator().next();
        List<PendingPage> readers = requireNonNull(queued.remove(request));
        readers.removeIf(PendingPage::isDone);
        if (!readers.isEmpty()) {
          send(request, readers);
        }
      }
      if (inFlight.isEmpty()) {
        logs.remove(log, this);
      }
    }

    private void send(ReadChanges request, List<PendingPage> readers) {
      ChangeSource sender = readers.get(0).source;
      inFlight.put(request, readers);
      dispatcher.send(
          sender,
          request,
          page -> {
            inFlight.remove(request);
            readers.forEach(reader -> dispatcher.caughtUpTo(reader, page));
            sendQueued();
          },
          failure -> {
            inFlight.remove(request);
            failed(sender, readers, failure);
            sendQueued();
          });
    }

    private void failed(ChangeSource sender, List<PendingPage> readers, Throwable failure) {
      for (PendingPage reader : readers) {
        if (ChangeDispatcher.concernsOnlySender(failure) && !reader.source.equals(sender)) {
          add(reader);
        } else {
          reader.fail(failure);
        }
      }
      if (CapstanException.from(failure).failure().mayPass()) {
        // The queued reads would otherwise time out one after another.
        queued.values().forEach(waiting -> waiting.forEach(reader -> reader.fail(failure)));
        queued.clear();
      }
    }
  }
}

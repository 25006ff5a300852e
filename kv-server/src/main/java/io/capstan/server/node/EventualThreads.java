package io.capstan.server.node;

import io.capstan.runtime.Blocking;
import io.capstan.runtime.Threads;
import io.capstan.server.cluster.placement.ArrivingSlices;
import io.capstan.server.eventual.antientropy.Rebuild;
import io.capstan.server.eventual.replica.WriterThreads;
import io.capstan.server.eventual.slice.TombstoneGcTask;
import io.capstan.server.scheduling.ThreadCounts;
import java.util.List;
import java.util.concurrent.ExecutorService;

/**
 * The thread pools that maintain a node's EVENTUAL rows. They are separate so that no kind of work
 * delays another: anti-entropy waits for peers, page reads are short, and digests take long.
 *
 * @param writing writes rows; shut down by the writer
 * @param fetching reads rows that are about to be overwritten
 * @param comparing runs anti-entropy
 * @param reading reads pages of rows
 * @param summing builds the Merkle trees that requests need, within the I/O budget
 * @param bookkeeping persists the steps of GC rounds in order, and loads saved Merkle leaves
 * @param scrubbing runs the background scans of slices
 * @param rebuilding rebuilds lost rows
 * @param transferring transfers slices to and from this node
 * @param merging has one thread for each concurrent incoming slice
 * @param purging runs tombstone GC
 * @param distant runs the comparisons that wait for other regions
 * @param waiting how these threads wait for other nodes
 */
record EventualThreads(
    WriterThreads writing,
    ExecutorService fetching,
    ExecutorService comparing,
    ExecutorService reading,
    ExecutorService summing,
    ExecutorService bookkeeping,
    ExecutorService scrubbing,
    ExecutorService rebuilding,
    ExecutorService transferring,
    ExecutorService merging,
    ExecutorService purging,
    ExecutorService distant,
    Blocking waiting)
    implements AutoCloseable {

  static EventualThreads start() {
    ThreadCounts counts = ThreadCounts.ofThisMachine();
    return new EventualThreads(
        WriterThreads.start(counts.writers()),
        Threads.fixed("capstan-fetch", counts.fetchers()),
        NodeThreads.fixed("capstan-compare", 1),
        Threads.fixed("capstan-reader", counts.readers()),
        Threads.fixed("capstan-sums", 1),
        Threads.fixed("capstan-bookkeeping", 1),
        Threads.fixed("capstan-scrub", 1),
        Threads.fixed("capstan-rebuild", Rebuild.THREADS),
        NodeThreads.fixed("capstan-slices", 1),
        Threads.fixed("capstan-merge", ArrivingSlices.AT_ONCE),
        NodeThreads.fixed("capstan-eventual-purge", TombstoneGcTask.THREADS),
        Threads.onDemand("capstan-distant"),
        Blocking.THREAD);
  }

  @Override
  public void close() {
    List.of(
            fetching,
            comparing,
            rebuilding,
            transferring,
            merging,
            purging,
            distant,
            reading,
            summing,
            bookkeeping,
            scrubbing)
        .forEach(ExecutorService::shutdownNow);
  }
}

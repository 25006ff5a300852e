package io.capstan.server.coordinator.gateway;

import io.capstan.session.SessionToken;
import io.capstan.v1.Change;
import io.capstan.v1.WatchPosition;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;

/**
 * A thin client's watch, which {@link Gateway#watch} opens. Its changes come from several readers:
 * one per shard of a STRONG keyspace, or one per replica of an EVENTUAL one. The front end drives
 * each reader as fast as its client accepts the pages. Thread-safe.
 */
public interface KeyspaceWatch {
  /**
   * The front end's options for a watch, if its keyspace turns out to be EVENTUAL.
   *
   * @param region the caller's region, or an empty string to read the replicas of all regions
   * @param rememberedBytesMax supplies the memory that the watch may use to suppress duplicates
   */
  record EventualOptions(String region, LongSupplier rememberedBytesMax) {}

  /** Changes that the client receives together, and the position after them. */
  record Group(List<Change> changes, WatchPosition next) {}

  /** The changes of one shard or replica. Reads must not overlap. */
  @FunctionalInterface
  interface Reader {
    /**
     * Returns the page after the consumed ones, which is empty if no change arrives within seconds.
     *
     * @param maxBytes the size above which the page is withheld, or 0 to fetch a withheld page
     */
    CompletionStage<Page> read(int maxBytes);
  }

  /** The result of a read. Consume it once, unless it is withheld, or else read it again. */
  interface Page {
    /** Returns the changes that were read, including duplicates that consuming will drop. */
    List<Change> changes();

    /** Returns true if the page has no changes because they exceed the requested size. */
    boolean isWithheld();

    /** Returns the shard that counts the revisions of a history, or 0 in other keyspaces. */
    int shard();

    /**
     * Advances the watch past the page, and returns the changes to deliver.
     *
     * @throws io.capstan.error.CapstanException if the watch must end
     */
    List<Change> consume();

    /** Works like {@link #consume}, but divides the changes where a client could resume. */
    List<Group> consumeGroups();
  }

  /** Returns the readers that no earlier call has returned. Any page can add one on arrival. */
  List<Reader> newReaders();

  /** Returns the position after the consumed pages. */
  WatchPosition position();

  /**
   * Returns a token with which SESSION reads are not older than any page that has arrived, or empty
   * in an EVENTUAL keyspace.
   */
  Optional<SessionToken> session();

  /** Returns true if the watch reads the replicas of an EVENTUAL keyspace. */
  boolean isEventual();

  /** Releases the reads that are waiting. Their pages may never arrive. */
  void close();
}

package io.capstan.server.strong.apply;

import io.capstan.log.v1.AppliedRecord;
import io.capstan.server.core.feed.FeedView;
import java.util.function.BiFunction;

/** A keyspace's change feed, with the shard's state and rows as of the same entry. */
public record FeedSnapshot(
    FeedView feed,
    AppliedRecord applied,
    BiFunction<RowReader.ScanRange, RowReader.ScanLimit, RowReader.Page> rows) {}

/**
 * The workload that tests a change feed and its readers under faults. Start with {@code FeedRun}.
 */
@NullMarked
package io.capstan.jepsen.lab.feed;

import org.jspecify.annotations.NullMarked;

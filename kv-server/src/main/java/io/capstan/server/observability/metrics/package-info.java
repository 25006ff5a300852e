/**
 * The node's metrics. {@link io.capstan.server.observability.metrics.Metric} declares them all, and
 * docs/reference/metrics.md is generated from it. The rest of the server calls typed methods and
 * never spells out a metric name or label.
 */
@NullMarked
package io.capstan.server.observability.metrics;

import org.jspecify.annotations.NullMarked;

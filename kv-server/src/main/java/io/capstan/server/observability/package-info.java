/**
 * The signals that a node gives its operators. Readiness and status are in {@code cluster.status}.
 *
 * <ul>
 *   <li>{@code logging} sets up the log files and the audit log.
 *   <li>{@code metrics} declares and records the Prometheus metrics. Start with {@code Metric}.
 *   <li>{@code tracing} exports the spans of traced requests through OpenTelemetry.
 * </ul>
 */
@NullMarked
package io.capstan.server.observability;

import org.jspecify.annotations.NullMarked;

/**
 * Distributed tracing. If a sender traces a request, this node's work appears as child spans of the
 * sender's span. This is the only package that imports OpenTelemetry.
 */
@NullMarked
package io.capstan.server.observability.tracing;

import org.jspecify.annotations.NullMarked;

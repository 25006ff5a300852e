/**
 * Logging setup: rotating files of JSON lines or text, plain text on the console, and the audit
 * log.
 */
@NullMarked
package io.capstan.server.observability.logging;

import org.jspecify.annotations.NullMarked;

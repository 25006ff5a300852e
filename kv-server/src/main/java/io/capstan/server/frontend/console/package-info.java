/**
 * The HTTP endpoints for operators and monitoring tools: health, readiness, metrics and the web
 * console.
 */
@NullMarked
package io.capstan.server.frontend.console;

import org.jspecify.annotations.NullMarked;

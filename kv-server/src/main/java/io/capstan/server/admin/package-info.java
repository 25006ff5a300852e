/**
 * The HTTP endpoints for operators and monitoring tools: health, readiness, metrics and the web
 * console.
 */
@NullMarked
package io.capstan.server.admin;

import org.jspecify.annotations.NullMarked;

/** The parts that all routes of the HTTP API share: options, errors, JSON and scheduling. */
@NullMarked
package io.capstan.server.frontend.rest.call;

import org.jspecify.annotations.NullMarked;

/**
 * The requests and responses that all parts of the coordinator share, and the checks of a request
 * against this node's cluster metadata.
 */
@NullMarked
package io.capstan.server.coordinator.request;

import org.jspecify.annotations.NullMarked;

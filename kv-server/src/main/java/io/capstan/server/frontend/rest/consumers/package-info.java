/**
 * Named consumers for thin clients (protocols/consumers.md R33). A node keeps nothing between
 * requests, and accesses every row with the caller's roles.
 */
@NullMarked
package io.capstan.server.frontend.rest.consumers;

import org.jspecify.annotations.NullMarked;

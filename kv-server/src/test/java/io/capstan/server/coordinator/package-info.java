/** Tests of request coordination within one node. */
@NullMarked
package io.capstan.server.coordinator;

import org.jspecify.annotations.NullMarked;

/** The delivery of peers' requests to Ratis, with guards for those that it would mishandle. */
@NullMarked
package io.capstan.server.strong.raft.inbound;

import org.jspecify.annotations.NullMarked;

/** The transport that carries the messages of all Raft groups over one stream per peer. */
@NullMarked
package io.capstan.server.strong.raft.transport;

import org.jspecify.annotations.NullMarked;

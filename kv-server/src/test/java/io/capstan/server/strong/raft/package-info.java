@NullMarked
package io.capstan.server.strong.raft;

import org.jspecify.annotations.NullMarked;

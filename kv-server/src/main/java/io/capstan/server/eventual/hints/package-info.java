/** Hinted handoff: stores the writes that a replica missed, and delivers them when it returns. */
@NullMarked
package io.capstan.server.eventual.hints;

import org.jspecify.annotations.NullMarked;

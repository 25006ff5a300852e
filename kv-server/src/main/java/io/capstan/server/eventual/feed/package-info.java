/** Records the results of merges: the change feeds for watches, and the journal of conflicts. */
@NullMarked
package io.capstan.server.eventual.feed;

import org.jspecify.annotations.NullMarked;

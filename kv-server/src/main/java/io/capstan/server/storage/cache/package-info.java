/** The heap cache in front of a row store. Start with {@code CachedRowStore}. */
@NullMarked
package io.capstan.server.storage.cache;

import org.jspecify.annotations.NullMarked;

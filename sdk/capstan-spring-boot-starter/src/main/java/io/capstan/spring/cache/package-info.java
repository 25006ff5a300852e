/** Spring's cache abstraction on a STRONG keyspace. Internal. */
@NullMarked
package io.capstan.spring.cache;

import org.jspecify.annotations.NullMarked;

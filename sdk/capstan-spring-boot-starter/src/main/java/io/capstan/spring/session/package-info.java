/** A Spring Session repository on a STRONG keyspace. Internal. */
@NullMarked
package io.capstan.spring.session;

import org.jspecify.annotations.NullMarked;

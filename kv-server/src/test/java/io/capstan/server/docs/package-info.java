/** The generator of the reference page and OpenAPI schema of keyspace options. */
@NullMarked
package io.capstan.server.docs;

import org.jspecify.annotations.NullMarked;

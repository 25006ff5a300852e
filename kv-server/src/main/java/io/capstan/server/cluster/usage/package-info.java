/** The measurement of the live rows that this node holds, by keyspace and by group of keys. */
@NullMarked
package io.capstan.server.cluster.usage;

import org.jspecify.annotations.NullMarked;

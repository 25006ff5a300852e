/**
 * The etcd v3 API on one shard of a keyspace with history. It uses the client's operations alone.
 */
@NullMarked
package io.capstan.etcd;

import org.jspecify.annotations.NullMarked;

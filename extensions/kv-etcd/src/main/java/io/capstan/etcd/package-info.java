/**
 * The etcd v3 API, served from one shard of a keyspace with history. It uses only client
 * operations.
 */
@NullMarked
package io.capstan.etcd;

import org.jspecify.annotations.NullMarked;

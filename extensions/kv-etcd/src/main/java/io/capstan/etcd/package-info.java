/**
 * The etcd v3 API, served from one shard of a keyspace with history. Every operation passes through
 * the node's gateway.
 */
@NullMarked
package io.capstan.etcd;

import org.jspecify.annotations.NullMarked;

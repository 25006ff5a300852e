/** etcd's KV service: ranges, writes and transactions. */
@NullMarked
package io.capstan.etcd.kv;

import org.jspecify.annotations.NullMarked;

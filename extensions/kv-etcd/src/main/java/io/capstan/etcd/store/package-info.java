/** The etcd services' access to their keyspace: callers, errors and the memory budget. */
@NullMarked
package io.capstan.etcd.store;

import org.jspecify.annotations.NullMarked;

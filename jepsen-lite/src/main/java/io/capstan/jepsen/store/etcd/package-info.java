/**
 * etcd as a store under test: processes from Debian's etcd-server package, and clients of the etcd
 * v3 API, which Capstan also serves. Which errors are definite, and what each type of read
 * guarantees, follow etcd's documentation and source code.
 */
@NullMarked
package io.capstan.jepsen.store.etcd;

import org.jspecify.annotations.NullMarked;

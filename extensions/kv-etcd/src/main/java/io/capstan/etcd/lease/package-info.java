/** etcd's Lease service. */
@NullMarked
package io.capstan.etcd.lease;

import org.jspecify.annotations.NullMarked;

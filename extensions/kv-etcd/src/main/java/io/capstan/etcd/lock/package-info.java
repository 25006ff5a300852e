/** etcd's Lock and Election services. */
@NullMarked
package io.capstan.etcd.lock;

import org.jspecify.annotations.NullMarked;

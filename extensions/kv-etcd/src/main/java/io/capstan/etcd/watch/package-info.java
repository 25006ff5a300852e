/** etcd's Watch service. */
@NullMarked
package io.capstan.etcd.watch;

import org.jspecify.annotations.NullMarked;

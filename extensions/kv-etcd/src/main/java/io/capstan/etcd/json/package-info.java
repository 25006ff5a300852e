/** etcd's HTTP endpoints: the JSON gateway, the version and the health checks. */
@NullMarked
package io.capstan.etcd.json;

import org.jspecify.annotations.NullMarked;

/**
 * The etcd port, which serves gRPC and HTTP/1.1 with or without TLS. The services are in kv-etcd.
 */
@NullMarked
package io.capstan.server.frontend.etcd;

import org.jspecify.annotations.NullMarked;

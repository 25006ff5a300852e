/** A non-blocking HTTP/1.1 server that bounds the time and memory that a client can occupy. */
@NullMarked
package io.capstan.server.frontend.http;

import org.jspecify.annotations.NullMarked;

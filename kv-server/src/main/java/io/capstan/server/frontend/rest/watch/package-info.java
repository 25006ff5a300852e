/** The HTTP route that streams changes as Server-Sent Events. */
@NullMarked
package io.capstan.server.frontend.rest.watch;

import org.jspecify.annotations.NullMarked;

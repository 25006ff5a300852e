/** The HTTP routes that list, create and drop keyspaces. */
@NullMarked
package io.capstan.server.frontend.rest.keyspaces;

import org.jspecify.annotations.NullMarked;

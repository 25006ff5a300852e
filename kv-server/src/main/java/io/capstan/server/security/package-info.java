/** Authentication and authorization of callers. */
@NullMarked
package io.capstan.server.security;

import org.jspecify.annotations.NullMarked;

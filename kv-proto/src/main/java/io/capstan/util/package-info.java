/** Small utilities that the client, the server and the tools share. */
@NullMarked
package io.capstan.util;

import org.jspecify.annotations.NullMarked;

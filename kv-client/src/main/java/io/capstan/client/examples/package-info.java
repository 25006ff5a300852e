/** Example programs that use the client. */
@NullMarked
package io.capstan.client.examples;

import org.jspecify.annotations.NullMarked;

/** The handling of text and futures that several packages of the client share. */
@NullMarked
package io.capstan.client.util;

import org.jspecify.annotations.NullMarked;

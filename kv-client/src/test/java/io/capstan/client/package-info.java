/** Tests of the client against scripted nodes. */
@NullMarked
package io.capstan.client;

import org.jspecify.annotations.NullMarked;

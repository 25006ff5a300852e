/** Tests of session tokens and request ids. */
@NullMarked
package io.capstan.client.session;

import org.jspecify.annotations.NullMarked;

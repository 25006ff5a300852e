/** The executors on which a client runs application code, and the guard of transaction bodies. */
@NullMarked
package io.capstan.internal.sdk.callback;

import org.jspecify.annotations.NullMarked;

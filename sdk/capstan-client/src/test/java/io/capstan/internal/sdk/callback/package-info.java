@NullMarked
package io.capstan.internal.sdk.callback;

import org.jspecify.annotations.NullMarked;

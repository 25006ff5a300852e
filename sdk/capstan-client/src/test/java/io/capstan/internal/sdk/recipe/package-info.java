@NullMarked
package io.capstan.internal.sdk.recipe;

import org.jspecify.annotations.NullMarked;

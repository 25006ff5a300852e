/**
 * The sharing of requests among one client's concurrent calls on a row: combined writes, loads of
 * cached values, and updates of siblings.
 */
@NullMarked
package io.capstan.internal.sdk.combine;

import org.jspecify.annotations.NullMarked;

/**
 * The state behind work queues, locks, elections and rate limiters: claims, waiters and buckets.
 */
@NullMarked
package io.capstan.internal.sdk.recipe;

import org.jspecify.annotations.NullMarked;

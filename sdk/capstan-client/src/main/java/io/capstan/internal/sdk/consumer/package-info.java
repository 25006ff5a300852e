/**
 * The running instances of named consumers. {@code io.capstan.client.consumer} stores their state.
 */
@NullMarked
package io.capstan.internal.sdk.consumer;

import org.jspecify.annotations.NullMarked;

package io.capstan.internal.sdk.consumer;

import io.capstan.v1.Change;
import io.capstan.v1.WatchPosition;
import java.util.function.Supplier;

/**
 * An undecoded change that a consumer has yet to handle.
 *
 * @param after computes the position after the change
 */
public record PendingChange(Change change, Supplier<WatchPosition> after) {}

package io.capstan.server.core;

import io.capstan.log.v1.WriteOutcome;

/**
 * The result of applying one write.
 *
 * @param outcome the outcome returned to the client
 * @param effect the change to the row
 */
public record Applied(WriteOutcome outcome, Effect effect) {}

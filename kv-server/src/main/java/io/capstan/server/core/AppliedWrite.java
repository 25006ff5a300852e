package io.capstan.server.core;

import io.capstan.log.v1.WriteOutcome;

/** The result of applying one write: the client's outcome and the change to the row. */
public record AppliedWrite(WriteOutcome outcome, Effect effect) {}

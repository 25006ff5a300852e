package io.capstan.server.strong.request;

import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.log.LogPosition;

/**
 * The result of an applied command.
 *
 * @param outcome the command's outcome, which may be a refusal
 * @param position the position of the entry that contained the command, even if it was deduplicated
 *     as a retry
 */
public record CommandResult(WriteOutcome outcome, LogPosition position) {}

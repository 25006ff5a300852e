package io.capstan.client.watch;

import io.capstan.v1.ChangesResult;
import io.capstan.v1.ReadChanges;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** A source of pages of changes, with requests of its own or shared ones. */
public interface ChangeReader {
  /** Reads and converts a page. Canceling the returned stage itself ends a shared wait. */
  <T> CompletionStage<T> read(ReadChanges request, Function<ChangesResult, T> result);
}

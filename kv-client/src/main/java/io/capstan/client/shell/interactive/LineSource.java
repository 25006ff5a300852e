package io.capstan.client.shell.interactive;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A source of script lines. */
interface LineSource {
  /** Returns the next line without its terminator, or null at the end. */
  @Nullable String next() throws IOException;
}

package io.capstan.client.shell.bulk.input;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A source of records, in file order. */
public interface Records {
  /** Returns the next record, or null at the end of the file. */
  @Nullable TextRecord next() throws IOException;
}

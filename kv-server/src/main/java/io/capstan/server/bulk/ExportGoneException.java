package io.capstan.server.bulk;

import java.io.IOException;

/** The source no longer has an export, so the transfer must start over. */
public final class ExportGoneException extends IOException {
  private static final long serialVersionUID = 1;

  ExportGoneException(String source) {
    super("node " + source + " no longer has the checkpoint");
  }
}

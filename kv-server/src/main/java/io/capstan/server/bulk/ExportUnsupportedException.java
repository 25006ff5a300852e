package io.capstan.server.bulk;

import java.io.IOException;

/** The source runs a release without bulk transfers. */
public final class ExportUnsupportedException extends IOException {
  private static final long serialVersionUID = 1;

  ExportUnsupportedException(String source) {
    super("node " + source + " runs a release without bulk transfers");
  }
}

package io.capstan.jepsen.demo;

import io.capstan.v1.Mode;
import java.util.Locale;

/** A keyspace of the demo, named so that it cannot be mistaken for a mode or a level. */
enum DemoKeyspace {
  ACCOUNTS(Mode.MODE_STRONG),
  CARTS(Mode.MODE_EVENTUAL);

  private final Mode mode;

  DemoKeyspace(Mode mode) {
    this.mode = mode;
  }

  String id() {
    return name().toLowerCase(Locale.ROOT);
  }

  Mode mode() {
    return mode;
  }

  String heading() {
    return id() + " (" + modeName() + " mode)";
  }

  String modeName() {
    return mode.name().substring("MODE_".length());
  }
}

package io.capstan.client.shell.interactive;

import java.util.List;

/** The line editor operations used by the {@code history} and {@code clear} commands. */
interface Screen {
  /** Returns the history, oldest line first. */
  List<String> history();

  void clear();

  /** A no-op implementation for scripts. */
  Screen NONE =
      new Screen() {
        @Override
        public List<String> history() {
          return List.of();
        }

        @Override
        public void clear() {}
      };
}

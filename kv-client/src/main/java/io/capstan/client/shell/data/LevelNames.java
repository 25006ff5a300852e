package io.capstan.client.shell.data;

import java.util.Iterator;
import java.util.List;

/** Completion candidates for read levels. The user types the bound after {@code bounded:}. */
public final class LevelNames implements Iterable<String> {
  public static final List<String> ALL = List.of("strong", "session", "bounded:", "eventual");

  @Override
  public Iterator<String> iterator() {
    return ALL.iterator();
  }
}

package io.capstan.server.config;

import java.util.List;

/**
 * A group of related settings.
 *
 * @param title the heading in the help text and the documentation
 * @param settings the settings, in the order in which they are listed
 * @param relations constraints on these settings, which may also involve other sections
 */
public record Section(String title, List<Setting<?>> settings, List<Relation<?>> relations) {
  public Section {
    settings = List.copyOf(settings);
    relations = List.copyOf(relations);
  }
}

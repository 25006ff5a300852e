package io.capstan.server.config;

import java.util.List;

/** Settings under one heading of the help text. Their relations may involve other sections. */
public record Section(String title, List<Setting<?>> settings, List<Relation<?>> relations) {
  public Section {
    settings = List.copyOf(settings);
    relations = List.copyOf(relations);
  }
}

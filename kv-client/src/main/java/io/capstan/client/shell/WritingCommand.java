package io.capstan.client.shell;

/** A marker for commands whose arguments include user data, which may look like an option. */
public interface WritingCommand {}

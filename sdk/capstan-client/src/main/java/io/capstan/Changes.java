package io.capstan;

import java.util.List;

/**
 * A page of changes delivered by a {@link Watch}.
 *
 * @param changes the changes in order; empty if the page only reports progress
 * @param next the bookmark from which to resume after this page
 * @param <K> the type of keys
 * @param <V> the type of values
 */
public record Changes<K, V>(List<Change<K, V>> changes, Bookmark next) {}

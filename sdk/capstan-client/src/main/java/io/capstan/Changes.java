package io.capstan;

import java.util.List;

/**
 * What a watch tells at once.
 *
 * @param changes in their order; none: it only says how far the watch is
 * @param next where a watch goes on behind them
 */
public record Changes<K, V>(List<Change<K, V>> changes, Bookmark next) {}

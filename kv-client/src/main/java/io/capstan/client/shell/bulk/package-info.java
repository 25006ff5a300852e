/**
 * Bulk import and export: {@code kv load} and {@code kv export}. A load passes through the packages
 * {@code input}, {@code mapping}, {@code preview} and {@code load}, each of which depends only on
 * those before it.
 */
@NullMarked
package io.capstan.client.shell.bulk;

import org.jspecify.annotations.NullMarked;

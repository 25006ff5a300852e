/**
 * Bulk import and export: {@code kv load} and {@code kv export}. {@code NormalizedInput} normalizes
 * the input's compression and encoding, {@code RecordReader} splits it into records, and {@code
 * Loader} writes the rows.
 */
@NullMarked
package io.capstan.client.shell.bulk;

import org.jspecify.annotations.NullMarked;

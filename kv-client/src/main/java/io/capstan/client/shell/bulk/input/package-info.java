/**
 * File formats and their readers. {@code NormalizedInput} normalizes compression and encoding, and
 * the readers split the text into records.
 */
@NullMarked
package io.capstan.client.shell.bulk.input;

import org.jspecify.annotations.NullMarked;

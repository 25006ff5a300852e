/**
 * Server configuration. Each setting is declared once, with its type, default and rationale. The
 * flags, environment variables, file keys, {@code --help} and docs/reference/configuration.md are
 * all derived from that declaration. The rest of the server sees only immutable records, never keys
 * or raw text.
 */
@NullMarked
package io.capstan.server.config;

import org.jspecify.annotations.NullMarked;

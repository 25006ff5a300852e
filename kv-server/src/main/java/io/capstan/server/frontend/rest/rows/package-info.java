/** The HTTP routes for rows: single keys, ranges, batches and transactions. */
@NullMarked
package io.capstan.server.frontend.rest.rows;

import org.jspecify.annotations.NullMarked;

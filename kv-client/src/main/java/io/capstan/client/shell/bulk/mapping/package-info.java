/** The conversion of records to keys and values, as a {@code LoadPlan} specifies. */
@NullMarked
package io.capstan.client.shell.bulk.mapping;

import org.jspecify.annotations.NullMarked;

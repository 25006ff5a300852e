/**
 * The division of a request's time into stages. A request only notes when it waits, and for what.
 * Its time is divided afterwards, and only if it was slow or its caller wants a receipt.
 */
@NullMarked
package io.capstan.server.observability.stages;

import org.jspecify.annotations.NullMarked;

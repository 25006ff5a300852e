/** The Jackson modules and parsers with which both JSON codecs store the same text. */
@NullMarked
package io.capstan.internal.sdk.json;

import org.jspecify.annotations.NullMarked;

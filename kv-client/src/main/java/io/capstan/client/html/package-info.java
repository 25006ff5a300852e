/** The HTML and SVG writer for the reports of {@code kv bench} and {@code kv jepsen}. */
@NullMarked
package io.capstan.client.html;

import org.jspecify.annotations.NullMarked;

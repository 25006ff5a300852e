/** The commands that read and write rows, and the session state that is shared between runs. */
@NullMarked
package io.capstan.client.shell.data;

import org.jspecify.annotations.NullMarked;

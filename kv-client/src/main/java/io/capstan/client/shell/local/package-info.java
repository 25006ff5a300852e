/**
 * Management of a local cluster: its directory, its processes, and the commands that start, stop
 * and inspect them. Node processes are found through pid files, which are checked against the
 * running process before they are trusted.
 */
@NullMarked
package io.capstan.client.shell.local;

import org.jspecify.annotations.NullMarked;

/**
 * Clusters of real server processes on this machine, and control of those processes: start, stop,
 * kill, pause and resume. The server is accessed only through its command line and public services.
 */
@NullMarked
package io.capstan.jepsen.cluster;

import org.jspecify.annotations.NullMarked;

/** The state of a writer of CRDTs, which the Java client and the HTTP API share (crdts.md Q10). */
@NullMarked
package io.capstan.crdt;

import org.jspecify.annotations.NullMarked;

/** The replica-side maintenance of CRDTs: folding, hinted handoff and the view that scans get. */
@NullMarked
package io.capstan.server.eventual.crdt;

import org.jspecify.annotations.NullMarked;

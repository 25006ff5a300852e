/** The replica-side maintenance of CRDTs: folding, hinted handoff and the view that scans get. */
@NullMarked
package io.capstan.server.replication.quorum.crdt;

import org.jspecify.annotations.NullMarked;

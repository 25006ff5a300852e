package io.capstan.server.eventual.quorum;

import java.util.Set;

/**
 * The result of a successful quorum write of several rows.
 *
 * @param shared the result for all rows, in which a flag is set if it holds for any row
 * @param superseded the positions of the rows for which a replica already had a newer one
 */
public record PackedWriteResult(WriteResult shared, Set<Integer> superseded) {}

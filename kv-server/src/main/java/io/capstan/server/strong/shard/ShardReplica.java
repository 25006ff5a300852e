package io.capstan.server.strong.shard;

import io.capstan.server.strong.apply.RowReader;
import io.capstan.server.strong.request.ShardLog;
import io.capstan.v1.Shard;

/** This node's replica of one STRONG shard: its log and its rows. */
public record ShardReplica(Shard shard, ShardLog log, RowReader rows) {}

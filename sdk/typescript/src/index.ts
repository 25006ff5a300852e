/// <reference lib="esnext.disposable" preserve="true" />
export type { Client, ConnectOptions, KeyspaceOptions, KeyspaceSpec } from "./client.js";
export { connect } from "./client.js";
export { bytes, type Codec, integer, json, text } from "./codec.js";
export type { Consumer, ConsumerOptions } from "./consumer.js";
export type { Counter, CrdtMap, CrdtSet } from "./crdt.js";
export { CapstanError, LockLostError, OutcomeUnknownError, RefusedError } from "./errors.js";
export type { Hold } from "./hold.js";
export { Instant } from "./instant.js";
export type { BatchWrite, Keyspace, WriteResult } from "./keyspace.js";
export type { Election, Lock } from "./lock.js";
export type { CallOptions, Level, Quorum, ReadOptions, Receipt } from "./options.js";
export type { ScanOptions } from "./ranges.js";
export type { Row } from "./rows.js";
export type { Transaction } from "./transaction.js";
export { Double, type Tuple, tupleKeys, Uuid } from "./tuple.js";
export type { Change, WatchEvent, WatchOptions } from "./watch.js";

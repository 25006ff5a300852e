package io.capstan.server.observability.metrics;

/** The interfaces through which clients send requests. */
public enum FrontEnd {
  /** The unary methods of the data service. */
  GRPC,
  /** The stream of frames that the Java client uses. */
  PIPELINE,
  HTTP,
  PLAYGROUND,
  ETCD,
  ETCD_JSON
}

package io.capstan.jepsen.store.capstan;

import io.capstan.jepsen.workload.Reply;

/** An error response of the HTTP API, or the lack of a response. */
final class HttpFailure extends Exception {
  private final boolean definite;

  /** Creates a failure, which is definite if the request had no effect and never will. */
  HttpFailure(String code, String message, boolean definite) {
    super(code + ": " + message);
    this.definite = definite;
  }

  Reply reply() {
    String error = String.valueOf(getMessage());
    return definite ? Reply.fail(error) : Reply.info(error);
  }
}

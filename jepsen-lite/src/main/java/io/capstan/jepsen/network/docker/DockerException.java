package io.capstan.jepsen.network.docker;

/** Thrown when a Docker command fails. The message contains the command and its error output. */
public final class DockerException extends RuntimeException {
  private static final long serialVersionUID = 1;

  DockerException(String message) {
    super(message);
  }

  DockerException(String message, Throwable cause) {
    super(message, cause);
  }
}

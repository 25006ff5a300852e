package io.capstan.jepsen.network;

/** Thrown when a network or store does not support a fault. */
public final class UnsupportedFaultException extends RuntimeException {
  private static final long serialVersionUID = 1;

  public UnsupportedFaultException(String message) {
    super(message);
  }
}

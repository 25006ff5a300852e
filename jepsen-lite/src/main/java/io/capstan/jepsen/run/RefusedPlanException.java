package io.capstan.jepsen.run;

import io.capstan.jepsen.network.UnsupportedFaultException;
import io.capstan.jepsen.network.docker.DockerException;
import io.capstan.jepsen.network.netns.NamespacesUnavailableException;
import java.util.function.Supplier;

/** Thrown, before anything is started, if a plan is invalid or cannot run on this machine. */
public final class RefusedPlanException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private RefusedPlanException(RuntimeException refusal) {
    super(refusal.getMessage(), refusal);
  }

  /**
   * Runs a setup step for a plan and returns its result.
   *
   * @throws RefusedPlanException if the step reports an invalid plan or an unavailable backend
   */
  static <T> T preparing(Supplier<T> part) {
    try {
      return part.get();
    } catch (IllegalArgumentException
        | UnsupportedFaultException
        | NamespacesUnavailableException
        | DockerException refusal) {
      throw new RefusedPlanException(refusal);
    }
  }
}

package shop;

import static org.springframework.http.HttpStatus.GATEWAY_TIMEOUT;
import static org.springframework.http.HttpStatus.SERVICE_UNAVAILABLE;

import io.capstan.OutcomeUnknownException;
import io.capstan.UnavailableException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.ProblemDetail;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;

/** The responses to requests that Capstan could not serve at their level. */
@RestControllerAdvice
class Outages {
  private static final Logger LOG = LoggerFactory.getLogger(Outages.class);

  @ExceptionHandler
  ProblemDetail refused(UnavailableException e) {
    LOG.warn("{}", e.getMessage());
    return ProblemDetail.forStatusAndDetail(
        SERVICE_UNAVAILABLE, "We cannot do that right now. Please try again soon.");
  }

  @ExceptionHandler
  ProblemDetail unknown(OutcomeUnknownException e) {
    LOG.warn("{}", e.getMessage());
    return ProblemDetail.forStatusAndDetail(
        GATEWAY_TIMEOUT, "We could not confirm that. Please try again; it will count only once.");
  }
}

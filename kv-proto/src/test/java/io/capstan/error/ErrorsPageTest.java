package io.capstan.error;

import static java.util.Comparator.comparing;
import static java.util.stream.Collectors.joining;

import io.capstan.testing.GeneratedPage;
import io.capstan.testing.Markdown;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Keeps {@code docs/reference/errors.md} in sync with {@link Failure}. */
@Tag(GeneratedPage.TAG)
class ErrorsPageTest {

  @Test
  void thePageMatchesTheFailureEnum() {
    GeneratedPage.check(
        "errors.md",
        """
        # Errors

        When a request fails, you need to know whether it took effect, and whether to send it again. The error's code answers
        both questions. This page lists every code, in three groups:

        | group | took effect | what to do |
        | --- | --- | --- |
        | [Unknown outcome](#unknown-outcome) | maybe | Find out, before you write again. |
        | [Refused for now](#refused-for-now) | no | Send the same request again. |
        | [Refused](#refused) | no | Correct the cause first. |

        A code describes one attempt. If an earlier attempt of the same write had an unknown outcome, a refused retry does not
        prove that the write had no effect.

        Each entry gives the code's number, its gRPC status, and the exit code of the `kv` command. *Retryable* means that a client may
        send the same request again, with the same request ID, to this node or another.

        Over HTTP, the code's name is in the field `error.code`. Over gRPC, the complete error is in the trailer `capstan-error-bin`. Check the number in that
        trailer: the gRPC status is only for generic tools, and many codes share one.

        ## Unknown outcome

        The attempt may have taken effect, or may still do so. Sending the write again as a new request could apply it twice. A
        retry is safe only with the original request ID or idempotency key, which lets the cluster recognize it.
        [Handle an unknown outcome](../how-to/unknown-outcome.md) shows how.

        %s## Refused for now

        The attempt had no effect, and never will. The cause is usually temporary, so you may send the same request again, to this
        node or another. The Java client and `kv` do so automatically.

        %s## Refused

        The attempt had no effect, and never will. These errors are not retryable: something must change first, usually the request.

        %s\
        """
            .formatted(
                entries(failure -> !failure.definite()),
                entries(failure -> failure.definite() && failure.retryable()),
                entries(failure -> failure.definite() && !failure.retryable())));
  }

  private static String entries(Predicate<Failure> group) {
    return Stream.of(Failure.values())
        .filter(group)
        .sorted(comparing(Failure::name))
        .map(ErrorsPageTest::entry)
        .collect(joining());
  }

  private static String entry(Failure failure) {
    return Markdown.heading(3, failure.name())
        + Markdown.paragraph(Markdown.text(failure.meaning()))
        + "Number %d, gRPC status `%s`, exit code %d, %s.\n\n"
            .formatted(
                failure.number(),
                failure.grpcCode(),
                failure.exitCode(),
                failure.retryable() ? "retryable" : "not retryable");
  }
}

package io.capstan.server.frontend.http;

import java.time.Duration;

/**
 * The limits of an {@link HttpServer}. The timeouts are deadlines, which a trickle of bytes does
 * not extend.
 *
 * @param connections the maximum number of open connections
 * @param bodyBytes the size above which a request body is truncated, for the handler to reject
 * @param unsentBytes the maximum total size of the responses that wait for their clients to read,
 *     and also the budget for {@link BodyReservation}s
 * @param request the time for the handshake and first request, and for the body of each later one
 * @param response the time for computing and sending a response, or for sending one chunk of a
 *     stream
 * @param idle the time from a response to the end of the next request's headers
 */
public record HttpLimits(
    int connections,
    int bodyBytes,
    long unsentBytes,
    Duration request,
    Duration response,
    Duration idle) {}

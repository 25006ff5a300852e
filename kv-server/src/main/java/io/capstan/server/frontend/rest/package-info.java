/** The HTTP/JSON API, which translates the requests of {@code openapi.json} for the gateway. */
@NullMarked
package io.capstan.server.frontend.rest;

import org.jspecify.annotations.NullMarked;

/** The HTTP/JSON API, which translates the requests of {@code openapi.json} for the gateway. */
@NullMarked
package io.capstan.server.rest;

import org.jspecify.annotations.NullMarked;

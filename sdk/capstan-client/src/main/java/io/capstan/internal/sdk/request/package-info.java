/**
 * The deadlines, failures and keys of low-level requests, for all other packages of the library.
 */
@NullMarked
package io.capstan.internal.sdk.request;

import org.jspecify.annotations.NullMarked;

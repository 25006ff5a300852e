/**
 * The low-level client beneath the application library, with keys and values as bytes. It provides
 * blocking and non-blocking keyspaces, sessions, receipts and administration. Subpackages implement
 * the request path: {@code routing} (node selection), {@code session} (request ids and session
 * floors), {@code retry} (attempts until the deadline) and {@code transport} (streams and frames).
 */
@NullMarked
package io.capstan.client;

import org.jspecify.annotations.NullMarked;

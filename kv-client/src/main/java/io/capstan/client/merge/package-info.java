/**
 * CRDTs for keyspaces that keep siblings, in which concurrent writes are never lost. Start with
 * {@link io.capstan.client.merge.AsyncSiblings}.
 */
@NullMarked
package io.capstan.client.merge;

import org.jspecify.annotations.NullMarked;

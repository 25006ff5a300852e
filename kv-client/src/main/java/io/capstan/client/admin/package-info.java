/**
 * The administrative calls that take several requests: retries, surveys and changes of keyspaces.
 */
@NullMarked
package io.capstan.client.admin;

import org.jspecify.annotations.NullMarked;

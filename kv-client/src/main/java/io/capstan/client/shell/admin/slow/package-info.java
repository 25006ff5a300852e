/** The command that lists the cluster's slow requests, and says where their time went. */
@NullMarked
package io.capstan.client.shell.admin.slow;

import org.jspecify.annotations.NullMarked;

@NullMarked
package io.capstan.server.strong.request;

import org.jspecify.annotations.NullMarked;

/** etcd's authentication, mapped to Capstan's users and roles. */
@NullMarked
package io.capstan.etcd.auth;

import org.jspecify.annotations.NullMarked;

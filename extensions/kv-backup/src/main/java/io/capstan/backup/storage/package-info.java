/** The places that store backups: directories, and prefixes in object storage. */
@NullMarked
package io.capstan.backup.storage;

import org.jspecify.annotations.NullMarked;

/** The S3 client of {@code kv backup}, and the only package that uses the AWS SDK. */
@NullMarked
package io.capstan.backup.s3;

import org.jspecify.annotations.NullMarked;

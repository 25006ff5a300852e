package io.capstan.backup.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.Exit;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class BucketUrlTest {
  @ParameterizedTest
  @CsvSource({
    "s3://backups,''",
    "s3://backups/,''",
    "S3://backups/Prod,Prod/",
    "s3://backups/a/b//,a/b/",
    "s3://backups/é 100%+#,é 100%+#/"
  })
  void thePrefixIsTakenLiterally(String location, String prefix) {
    assertEquals(Optional.of(new BucketUrl("backups", prefix)), BucketUrl.parse(location));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "gs://backups",
        "s3a://backups",
        "https://host/backups",
        "file:///mnt",
        "host:/mnt",
        "s3:/backups",
        "s3:backups",
        "s3//backups",
        "s3:\\\\backups",
        " s3://backups",
        "\"s3://backups\"",
        "://backups",
        "arn:aws:s3:::backups",
        "s3://",
        "s3:///prod",
        "s3://host:9000/backups",
        "s3://key:SECRET@backups",
        "s3://backups/a?key=SECRET",
        "s3://backups//a",
        "s3://backups/a/..",
        "s3://backups/a\r",
        "s3://backups/a "
      })
  void textThatResemblesAUrlIsNeverADirectory(String location) {
    CommandFailed failure = assertThrows(CommandFailed.class, () -> BucketUrl.parse(location));

    assertEquals(Exit.USAGE, failure.exit());
    assertFalse(String.valueOf(failure.getMessage()).contains("SECRET"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"/mnt/backups", "s3", "s3/backups", "./s3:/backups", "backup-01:00/a"})
  void pathsAreDirectories(String location) {
    assertEquals(Optional.empty(), BucketUrl.parse(location));
  }
}

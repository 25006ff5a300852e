package io.capstan.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class DiscardedStagesTest {
  @Test
  void onlyAssignmentsThatEndInAStageAreFound() throws IOException {
    List<String> found =
        DiscardedStages.find(
            new ClassFileImporter().importClass(Sample.class), Path.of("src/test/java"));

    assertEquals(
        List.of("whenComplete", "thenRun"),
        found.stream().map(place -> place.replaceFirst(".* ", "")).toList());
  }

  static final class Sample {
    void discard(CompletableFuture<String> future) {
      var unusedValue = future.thenApply(String::strip).join();
      var unused =
          future
              .thenApply(text -> text + ");" + ')')
              .whenComplete((text, failure) -> {
                var unusedNested = future.thenRun(() -> {});
              });
    }
  }
}

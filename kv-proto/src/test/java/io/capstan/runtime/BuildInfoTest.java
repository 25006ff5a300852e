package io.capstan.runtime;

import static io.capstan.runtime.BuildInfo.RELEASE;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class BuildInfoTest {
  @Test
  void aTagOfThisReleaseNamesTheReleaseAndItsPatch() {
    assertEquals("" + RELEASE, BuildInfo.releaseOf("v0." + RELEASE + ".0"));
    assertEquals(RELEASE + ".10", BuildInfo.releaseOf("v0." + RELEASE + ".10"));
  }

  @Test
  void anyOtherTagIsADevelopmentBuild() {
    for (String tag : List.of("", "v0.3.0", "v0." + RELEASE + "0.0", "v0." + RELEASE + ".0-rc1")) {
      assertEquals(RELEASE + "-dev", BuildInfo.releaseOf(tag), tag);
    }
  }

  @Test
  void theCommitIsUnknownOutsideADistribution() {
    assertEquals("release " + RELEASE + "-dev, commit unknown", BuildInfo.current().describe());
  }
}

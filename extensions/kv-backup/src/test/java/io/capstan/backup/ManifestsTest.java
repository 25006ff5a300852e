package io.capstan.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.backup.v1.BackupManifest;
import io.capstan.backup.v1.StoredCheckpoint;
import io.capstan.backup.v1.StoredFile;
import io.capstan.client.routing.ClusterView;
import io.capstan.util.Sha256;
import io.capstan.v1.Quorum;
import io.capstan.v1.Store;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class ManifestsTest {
  private static final BackupManifest MANIFEST =
      BackupManifest.newBuilder()
          .setFormat(1)
          .setId("20261223T120000Z")
          .addCheckpoints(
              StoredCheckpoint.newBuilder()
                  .setNode("n1")
                  .setStore(Store.STORE_STRONG)
                  .addShards(0)
                  .addFiles(
                      StoredFile.newBuilder().setName("000008.sst").setSize(12).setSha256("abc")))
          .build();

  @Test
  void settingsThatRelease2WroteAsFieldNumbersAreRead() throws IOException {
    String text =
        """
        format: 1
        cluster {
          keyspaces {
            name: "strong"
            43: 1
          }
          12: 9
          15: 5
          16: {
            1: 2
            2: 3
          }
        }
        """;
    String file = text + "# sha256 " + Sha256.hex(text.getBytes(UTF_8));

    var cluster = Manifests.parse(file.getBytes(UTF_8)).getCluster();

    assertTrue(cluster.getKeyspaces(0).getPinned());
    assertEquals(5, cluster.getReplication());
    assertEquals(2, cluster.getShardPolicy().getActivationValue());
    assertEquals(3, cluster.getShardPolicy().getEarlierClientsValue());
  }

  @Test
  void regionsThatRelease3WroteAsNumbersAreRead() throws IOException {
    String text =
        """
        format: 1
        cluster {
          nodes {
            id: "n1"
            11: "eu"
          }
          keyspaces { options { write_quorum: 4 } }
          shards { replicas: "n1" }
          slice_replicas { replicas: "n1" }
          17: {
            1: "eu"
            2: 1
            3: 1
          }
        }
        """;
    String file = text + "# sha256 " + Sha256.hex(text.getBytes(UTF_8));
    var cluster = new ClusterView(Manifests.parse(file.getBytes(UTF_8)).getCluster());

    assertEquals(
        Quorum.QUORUM_LOCAL_MAJORITY, cluster.keyspaces().get(0).getOptions().getWriteQuorum());
    assertEquals(3, Manifests.formatOf(cluster));
    assertEquals(List.of(), OmittedRegions.warnings(cluster, List.of()));
    assertTrue(OmittedRegions.warnings(cluster, List.of("n1")).get(0).contains("region eu"));
  }

  @Test
  void aManifestRoundTrips() throws IOException {
    assertEquals(MANIFEST, Manifests.parse(Manifests.toBytes(MANIFEST)));
  }

  @Test
  void corruptionAndTruncationAreDetected() {
    String text = new String(Manifests.toBytes(MANIFEST), UTF_8);

    String changed = text.replace("size: 12", "size: 13");
    assertTrue(refusal(changed).contains("does not match its checksum"), () -> refusal(changed));
    String cut = text.substring(0, text.length() / 2);
    assertTrue(refusal(cut).contains("checksum is missing"), () -> refusal(cut));
  }

  @Test
  void aNewerFormatIsRefusedWithItsNumber() {
    BackupManifest later = MANIFEST.toBuilder().setFormat(5).build();

    String refusal = refusal(new String(Manifests.toBytes(later), UTF_8));

    assertTrue(refusal.contains("format 5, but this kv supports formats up to 4"), refusal);
  }

  @Test
  void aFileNameThatEscapesTheDirectoryIsRefused() {
    for (String name : List.of("../000008.sst", "/tmp/000008.sst", "..", "")) {
      BackupManifest.Builder changed = MANIFEST.toBuilder();
      changed.getCheckpointsBuilder(0).getFilesBuilder(0).setName(name);

      String refusal = refusal(new String(Manifests.toBytes(changed.build()), UTF_8));

      assertEquals("it contains an invalid file name: \"" + name + "\"", refusal);
    }
  }

  private static String refusal(String text) {
    return String.valueOf(
        assertThrows(IOException.class, () -> Manifests.parse(text.getBytes(UTF_8))).getMessage());
  }
}

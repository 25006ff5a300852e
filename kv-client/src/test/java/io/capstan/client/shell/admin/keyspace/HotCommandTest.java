package io.capstan.client.shell.admin.keyspace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.fake.FakeCluster;
import io.capstan.client.shell.CapturedTerminal;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.HotKey;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class HotCommandTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "a#b%20c# | ''              | a#b%20c#",
        "a#b%20c# | --tuples        | (a, b c)",
        "plain    | --tuples        | plain",
        "a#b%20c# | --tuples --json | \"key\":\"a#b%20c#\",\"key_tuple\":[\"a\",\"b c\"],"
      })
  void tupleKeysAreDecodedOnRequest(String key, String flags, String expected) throws IOException {
    try (FakeCluster cluster = FakeCluster.overTcp(1)) {
      var hot = HotKey.newBuilder().setKeyspace("orders").setKey(ByteString.copyFromUtf8(key));
      cluster.node(1).reports(GetNodeStatusResponse.newBuilder().addHotKeys(hot).build());
      var terminal = CapturedTerminal.within(Map.of());
      String line = "admin hot --server " + cluster.address("n1") + " " + flags;

      assertEquals(0, terminal.kv(line.strip().split(" ")), terminal::err);
      assertTrue(terminal.out().contains(expected), terminal::out);
    }
  }
}

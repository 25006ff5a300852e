package shop;

import static org.junit.jupiter.api.Assertions.assertNull;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClassPathTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "logback.xml",
        "ch/qos/logback/core/Appender.class",
        "com/fasterxml/jackson/core/JsonParser.class",
        "com/google/protobuf/Message.class",
        "io/grpc/Channel.class",
        "io/micrometer/core/instrument/Meter.class",
        "io/netty/channel/Channel.class",
        "org/rocksdb/RocksDB.class",
        "org/slf4j/Logger.class"
      })
  void theApplicationSeesNoneOfTheNodesLibraries(String resource) {
    assertNull(getClass().getClassLoader().getResource(resource));
  }
}

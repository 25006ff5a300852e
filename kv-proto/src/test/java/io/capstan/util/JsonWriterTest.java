package io.capstan.util;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class JsonWriterTest {
  @Test
  void scalarsKeepTheirTypes() {
    assertWrites(
        "{'s':'a','n':null,'l':9223372036854775807,'d':2.0,'f':0.1,'b':true}",
        json ->
            json.field("s", "a")
                .field("n", null)
                .field("l", Long.MAX_VALUE)
                .field("d", 2.0)
                .scalar("f", 0.1f)
                .field("b", true));
  }

  @Test
  void absentFieldsAreOmitted() {
    assertWrites(
        "{'b':1,'d':2}",
        json ->
            json.optional("a", null).optional("b", 1).fieldIf(false, "c", 1).fieldIf(true, "d", 2));
  }

  @Test
  void objectsAndArraysNest() {
    assertWrites(
        "{'o':{'m':{'1':2}},'a':['x',[]],'os':[{'i':1},{'i':2}],'r':[0]}",
        json ->
            json.object("o", inner -> inner.map("m", Map.of(1, 2)))
                .array("a", List.of("x", List.of()))
                .objects("os", List.of(1, 2), (item, i) -> item.field("i", i))
                .raw("r", "[0]"));
  }

  @Test
  void bytesAreTextOrBase64WithoutLineBreaks() {
    byte[] binary = new byte[300];
    binary[0] = -1;
    assertWrites(
        "{'t':'ü\\n','b_base64':'/w" + "A".repeat(398) + "'}",
        json -> json.bytes("t", "ü\n".getBytes(UTF_8)).bytes("b", binary));
  }

  @Test
  void aStreamStaysOpenAndItsFailureIsThrown() throws IOException {
    OutputStream out = OutputStream.nullOutputStream();
    JsonWriter.writeLine(out, json -> {});
    JsonWriter.writeLine(out, json -> {});
    out.close();

    assertThrows(UncheckedIOException.class, () -> JsonWriter.writeLine(out, json -> {}));
  }

  private static void assertWrites(String singleQuoted, JsonWriter.Fields fields) {
    String expected = singleQuoted.replace('\'', '"');
    var out = new ByteArrayOutputStream();
    JsonWriter.writeLine(out, fields);
    assertEquals(expected, JsonWriter.text(fields));
    assertEquals(expected + "\n", out.toString(UTF_8));
  }
}

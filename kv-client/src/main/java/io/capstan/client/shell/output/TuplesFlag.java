package io.capstan.client.shell.output;

import com.google.protobuf.ByteString;
import io.capstan.tuple.Tuple;
import io.capstan.tuple.TupleNotation;
import io.capstan.util.JsonWriter;
import java.util.Optional;
import picocli.CommandLine.Option;

/** The {@code --tuples} option of the commands that print keys. */
public final class TuplesFlag {
  @Option(
      names = "--tuples",
      description =
          "Decodes the keys that are tuples, as in (acme, web app, 1). With --json, adds their"
              + " components as key_tuple.")
  private boolean tuples;

  /** Returns the decoded key, or empty without the option or if the key is not a tuple. */
  public Optional<String> readable(ByteString key) {
    return decode(key).map(TupleNotation::readable);
  }

  /** Adds the field {@code key_tuple} if there is a decoded key. */
  public JsonWriter write(JsonWriter json, ByteString key) {
    decode(key).ifPresent(tuple -> json.raw("key_tuple", TupleNotation.json(tuple)));
    return json;
  }

  private Optional<Tuple> decode(ByteString key) {
    return tuples ? Tuple.parse(key) : Optional.empty();
  }
}

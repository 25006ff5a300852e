package io.capstan.server.frontend.rest.crdt;

import com.google.protobuf.ByteString;
import io.capstan.crdt.EntryIds;
import io.capstan.limits.Limits;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.PartKey;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.server.frontend.rest.call.BulkWork;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.server.frontend.rest.call.Query;
import io.capstan.util.JsonWriter;
import io.capstan.v1.CrdtValue;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.BinaryOperator;

/** The operations on CRDT sets or maps. A set is a map whose values are empty. Thread-safe. */
public final class CollectionRoutes {
  private static final Comparator<CrdtValue.Entry> BY_STAMP = Comparator.comparing(CrdtCall::stamp);

  private final PartKey.Kind kind;
  private final String noun;
  private final EntryIds ids;
  private final BulkWork work;

  /** Creates the routes of sets if the kind is ELEMENT, or of maps if it is FIELD. */
  public CollectionRoutes(PartKey.Kind kind, EntryIds ids, BulkWork work) {
    this.kind = kind;
    this.noun = kind == PartKey.Kind.FIELD ? "field" : "element";
    this.ids = ids;
    this.work = work;
  }

  public CompletionStage<WebResponse> get(Call call) {
    CrdtCall crdt = CrdtCall.of(call, kind);
    if (!call.query.has(noun)) {
      return work.read(call, () -> crdt.entries(null, true).thenApply(this::listing));
    }
    ByteString name = name(crdt);
    return crdt.entries(name, true)
        .thenApply(entries -> {
          WebResponse response =
              entries.isEmpty()
                  ? Errors.absent(noun)
                  : call.reserved(value(Collections.max(entries, BY_STAMP)));
          return response.withHeader(
              EntryContext.HEADER, EntryContext.of(entries).token(crdt, name));
        });
  }

  public CompletionStage<WebResponse> put(Call call) {
    CrdtCall crdt = CrdtCall.of(call, kind);
    return new EntryUpdate(crdt, name(crdt)).put(ids);
  }

  public CompletionStage<WebResponse> remove(Call call) {
    CrdtCall crdt = CrdtCall.of(call, kind);
    return new EntryUpdate(crdt, name(crdt)).remove();
  }

  private ByteString name(CrdtCall crdt) {
    Query query = crdt.call().query;
    Errors.require(query.has(noun), "the parameter " + noun + " is missing");
    ByteString name = query.bytes(noun);
    Limits.checkKey(new PartKey(crdt.key().key(), kind, name, 0).row().size());
    return name;
  }

  private static WebResponse value(CrdtValue.Entry entry) {
    var response =
        new WebResponse(200, Map.of("Content-Type", "application/octet-stream"), entry.getValue());
    long expiry = entry.getExpiresAtMillis();
    return expiry == 0
        ? response
        : response.withHeader("Capstan-Expires-At", Instant.ofEpochMilli(expiry).toString());
  }

  /** Lists the latest entry of each name. */
  private JsonWriter.Fields listing(List<CrdtValue.Entry> entries) {
    return json -> {
      Map<ByteString, CrdtValue.Entry> latest = new TreeMap<>(KeyRanges.ORDER);
      entries.forEach(
          entry -> latest.merge(entry.getName(), entry, BinaryOperator.maxBy(BY_STAMP)));
      json.objects(noun + "s", latest.values(), this::write);
    };
  }

  private void write(JsonWriter json, CrdtValue.Entry entry) {
    json.bytes(noun, entry.getName());
    if (kind == PartKey.Kind.FIELD) {
      json.bytes("value", entry.getValue());
      Json.version(json, entry.getVersion());
      Json.expiry(json, entry.getExpiresAtMillis());
    }
  }
}

package io.capstan.server.frontend.rest.rows;

import io.capstan.server.frontend.rest.call.Json;
import io.capstan.util.JsonWriter;
import io.capstan.v1.BatchWrite;
import io.capstan.v1.BatchWriteResult;
import io.capstan.v1.CompareAndSet;
import io.capstan.v1.CompareAndSetResult;
import io.capstan.v1.DeleteResult;
import io.capstan.v1.IncrementResult;
import io.capstan.v1.PutResult;

/** The JSON results of writes, which are the same for single requests and in a batch. */
final class WriteResultJson {
  private WriteResultJson() {}

  static JsonWriter.Fields of(PutResult put) {
    return json -> {
      Json.version(json, put.getVersion());
      json.field("superseded", put.getSuperseded());
    };
  }

  static JsonWriter.Fields of(DeleteResult delete) {
    return json -> {
      Json.version(json, delete.getVersion());
      json.field("superseded", delete.getSuperseded()).field("existed", delete.getExisted());
    };
  }

  static JsonWriter.Fields of(IncrementResult sum) {
    return json -> {
      json.field("value", sum.getValue()).field("value_text", Long.toString(sum.getValue()));
      Json.version(json, sum.getVersion());
    };
  }

  static JsonWriter.Fields of(CompareAndSet write, CompareAndSetResult applied) {
    return write.hasDelete()
        ? of(DeleteResult.newBuilder().setExisted(!write.hasAbsent()).build())
        : of(PutResult.newBuilder().setVersion(applied.getVersion()).build());
  }

  static JsonWriter.Fields of(BatchWrite.Write write, BatchWriteResult.WriteResult result) {
    return switch (result.getKindCase()) {
      case PUT -> of(result.getPut());
      case DELETE -> of(result.getDelete());
      case INCREMENT -> of(result.getIncrement());
      case COMPARE_AND_SET -> of(write.getCompareAndSet(), result.getCompareAndSet());
      case KIND_NOT_SET -> throw new IllegalStateException("a write of a batch has no result");
    };
  }
}

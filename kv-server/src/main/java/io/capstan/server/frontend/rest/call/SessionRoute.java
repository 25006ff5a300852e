package io.capstan.server.frontend.rest.call;

import com.google.protobuf.ByteString;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.session.SessionToken;
import io.capstan.session.TokenCompaction;
import java.util.concurrent.CompletionStage;

/** The merging of tokens that do not fit in one header, and their shortening for a cookie. */
public final class SessionRoute {
  /** The size of the largest list, which has room for 25 of the longest tokens. */
  public static final int BODY_BYTES_MAX = 256 << 10;

  private static final int LENGTH_MIN = 100;

  private SessionRoute() {}

  public static CompletionStage<WebResponse> serve(Call call, BulkWork work) {
    long length =
        call.query.integer("max_length", LENGTH_MIN, Integer.MAX_VALUE, Integer.MAX_VALUE);
    boolean inDoubt = call.query.flag("in_doubt");
    return work.compute(
        call,
        () -> {
          SessionToken merged =
              SessionTokens.merge(
                  call.backend.state(), SessionTokens.decode(call.request.body().toStringUtf8()));
          SessionToken fitted =
              TokenCompaction.fit(
                  inDoubt ? merged.withUnknownFloors() : merged, (int) (length / 4 * 3));
          String text = Scalars.token(ByteString.copyFrom(fitted.toBytes()));
          return Json.response(200, json -> json.field("token", text));
        });
  }
}

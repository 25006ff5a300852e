package io.capstan.etcd.json;

import io.capstan.etcd.extreme.HttpRoute;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Function;

/** The JSON gateway's routes, for tests outside its package. */
public final class JsonRouteTable {
  private JsonRouteTable() {}

  /** Returns the routes. {@code fields} returns the request fields of a gRPC method. */
  public static List<HttpRoute> all(Function<String, List<String>> fields) {
    return new TreeMap<>(Routes.METHODS)
        .entrySet().stream()
            .map(route ->
                new HttpRoute(
                    "POST", "/v3/" + route.getKey(), List.of(), fields.apply(route.getValue())))
            .toList();
  }
}

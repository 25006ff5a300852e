package io.capstan.server.frontend.rest;

import io.capstan.etcd.extreme.HttpRoute;
import io.capstan.server.frontend.rest.keyspaces.KeyspaceParser;
import io.capstan.server.frontend.rest.rows.BatchItem;
import java.util.List;
import java.util.stream.Stream;

/** The HTTP API's routes, for tests outside its package. */
public final class RestRouteTable {
  private RestRouteTable() {}

  public static List<HttpRoute> all() {
    return Stream.of(Route.values())
        .map(route ->
            new HttpRoute(
                route.method,
                route.template,
                route.parameters(),
                route == Route.ENSURE_KEYSPACE ? KeyspaceParser.FIELDS : BatchItem.FIELDS))
        .toList();
  }
}

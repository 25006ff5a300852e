# shellcheck shell=bash
# shellcheck disable=SC2154 # Variables are shared with the other files that compare sources.
# Apache Ignite 3, configured in IgniteNode.

run_ignite() {
  local i
  require_free_ports {334,1030,1080}{1,2,3}
  choose_jvm_options "$java"
  for i in 1 2 3; do
    start_node "$i" "$java" "${jvm_options[@]}" -XX:MaxDirectMemorySize=2g \
      --add-opens=java.base/java.{lang,lang.invoke,lang.reflect,io,nio,math,util,time}=ALL-UNNAMED \
      --add-opens=java.base/{jdk.internal.misc,jdk.internal.access,sun.nio.ch}=ALL-UNNAMED \
      -Dmicronaut.server.host=127.0.0.1 -Dio.netty.tryReflectionSetAccessible=true \
      -cp "$(class_path ignite)" bench.ignite.IgniteNode "$i" "$cluster/n$i"
  done
  await all_logged 'node is ready'
  use_client ignite ignite
  keys=${keys:-10000}
  measure "ignite$defaults" put:256,put:64,get:256,get:64
}

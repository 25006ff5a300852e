# shellcheck shell=bash
# shellcheck disable=SC2154 # Variables are shared with the other files that compare sources.
# Apache Cassandra on 127.0.0.1 to 127.0.0.3, assembled from its jars. The commit log is in batch
# mode, because the default mode acknowledges a write before it is on disk. The memtables and
# SSTables are those that Cassandra 5 recommends for new clusters, and timeouts allow for a cold JVM.

cassandra_java=${CASSANDRA_JAVA:-$java}

# configure_cassandra NUMBER
configure_cassandra() {
  local tokens=(-9223372036854775808 -3074457345618258603 3074457345618258602)
  mkdir -p "$cluster/n$1"
  cat >"$cluster/n$1/cassandra.yaml" <<EOF
cluster_name: bench
num_tokens: 1
initial_token: ${tokens[$1 - 1]}
auto_bootstrap: false
partitioner: org.apache.cassandra.dht.Murmur3Partitioner
endpoint_snitch: SimpleSnitch
seed_provider:
  - class_name: org.apache.cassandra.locator.SimpleSeedProvider
    parameters: [{seeds: "127.0.0.1:7000"}]
listen_address: 127.0.0.$1
rpc_address: 127.0.0.$1
storage_port: 7000
native_transport_port: 9042
commitlog_sync: batch
commitlog_segment_size: 32MiB
memtable: {configurations: {default: {class_name: TrieMemtable}}}
memtable_allocation_type: offheap_objects
sstable: {selected_format: bti}
storage_compatibility_mode: NONE
concurrent_writes: 64
read_request_timeout: 15s
range_request_timeout: 15s
write_request_timeout: 15s
slow_query_log_timeout: 0ms
disk_failure_policy: stop
commit_failure_policy: stop
EOF
  cat >"$cluster/n$1/logback.xml" <<EOF
<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%-5level [%thread] %date{ISO8601} %msg%n</pattern></encoder>
  </appender>
  <root level="INFO"><appender-ref ref="console"/></root>
</configuration>
EOF
}

# start_cassandra NUMBER
start_cassandra() {
  local lib=$work/cassandra-server/lib
  local agent=("$lib"/jamm-*.jar)
  configure_cassandra "$1"
  start_node "$1" "$cassandra_java" "${jvm_options[@]}" \
    "@$bench/stores/cassandra.options" "-javaagent:${agent[0]}" \
    -Dcassandra.config="file://$cluster/n$1/cassandra.yaml" -Dcassandra.storagedir=. \
    -Dcassandra.logdir=. -Dlogback.configurationFile=logback.xml \
    -Dcassandra.jmx.local.port=$((7198 + $1)) \
    -cp "$lib/*" org.apache.cassandra.service.CassandraDaemon
}

start_cassandra_ring() {
  local i
  require_free_ports 7000 7199 7200 7201 9042
  choose_jvm_options "$cassandra_java"
  [[ ${jvm_options[*]} =~ \+Use[[:alnum:]]+GC ]] || jvm_options+=("@$bench/stores/cassandra-gc.options")
  for i in 1 2 3; do
    # Nodes must join the ring one at a time.
    start_cassandra "$i"
    await all_logged 'Startup complete'
  done
}

run_cassandra() {
  start_cassandra_ring
  use_client cassandra cassandra
  keys=${keys:-20000}
  measure "cassandra-majority$defaults" "$quorum_cases" --prop cl=QUORUM
  measure "cassandra-one$defaults" "$quorum_cases" --prop cl=ONE
}

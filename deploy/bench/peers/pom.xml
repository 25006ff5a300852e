<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.capstan</groupId>
    <artifactId>capstan</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../../../pom.xml</relativePath>
  </parent>

  <artifactId>bench-peers</artifactId>
  <name>Capstan benchmark peers</name>
  <description>Lints the adapters of other stores; built only with -Pbench-peers</description>

  <properties>
    <!-- The other stores depend on libraries that Capstan bans. -->
    <enforcer.skip>true</enforcer.skip>
  </properties>

  <!-- Nothing runs on this class path. deploy/bench/compare compiles each adapter against its own
       POM in libraries/. Those POMs have no parent, so that Capstan's versions of gRPC, Protobuf
       and RocksDB do not replace the versions that a store was released with. -->
  <dependencies>
    <dependency>
      <groupId>io.capstan</groupId>
      <artifactId>bench-harness</artifactId>
      <version>${project.version}</version>
    </dependency>
    <dependency>
      <groupId>io.capstan.bench</groupId>
      <artifactId>cassandra</artifactId>
      <version>1</version>
      <type>pom</type>
    </dependency>
    <dependency>
      <groupId>io.capstan.bench</groupId>
      <artifactId>etcd</artifactId>
      <version>1</version>
      <type>pom</type>
    </dependency>
    <dependency>
      <groupId>io.capstan.bench</groupId>
      <artifactId>ignite</artifactId>
      <version>1</version>
      <type>pom</type>
    </dependency>
    <dependency>
      <groupId>io.capstan.bench</groupId>
      <artifactId>mongodb</artifactId>
      <version>1</version>
      <type>pom</type>
    </dependency>
    <dependency>
      <groupId>io.capstan.bench</groupId>
      <artifactId>rheakv</artifactId>
      <version>1</version>
      <type>pom</type>
    </dependency>
    <dependency>
      <groupId>io.capstan.bench</groupId>
      <artifactId>valkey</artifactId>
      <version>1</version>
      <type>pom</type>
    </dependency>
    <dependency>
      <groupId>io.capstan.bench</groupId>
      <artifactId>ycsb</artifactId>
      <version>1</version>
      <type>pom</type>
    </dependency>
  </dependencies>
</project>

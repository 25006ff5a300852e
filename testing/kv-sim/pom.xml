<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.capstan</groupId>
    <artifactId>capstan</artifactId>
    <version>0.1.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>kv-sim</artifactId>
  <name>Capstan simulator</name>
  <description>Runs whole clusters in one thread, under a seed</description>

  <dependencies>
    <dependency>
      <groupId>io.capstan</groupId>
      <artifactId>kv-client</artifactId>
    </dependency>
    <dependency>
      <groupId>io.capstan</groupId>
      <artifactId>kv-server</artifactId>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-core</artifactId>
    </dependency>
    <dependency>
      <groupId>io.capstan</groupId>
      <artifactId>kv-server-faults</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.capstan</groupId>
      <artifactId>kv-proto</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <profiles>
    <profile>
      <!-- Only the slow tests run long enough to benefit from the C2 compiler. -->
      <id>slow-simulations</id>
      <activation>
        <property>
          <name>test.left-out</name>
        </property>
      </activation>
      <properties>
        <test.jvm>-XX:+UseParallelGC -Xmx1g -Djava.awt.headless=true</test.jvm>
      </properties>
    </profile>
  </profiles>
</project>

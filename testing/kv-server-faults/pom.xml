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

  <artifactId>kv-server-faults</artifactId>
  <name>Capstan server faults</name>
  <description>Faults that tests serve a node with; in no distribution</description>

  <dependencies>
    <dependency>
      <groupId>io.capstan</groupId>
      <artifactId>kv-server</artifactId>
    </dependency>
    <dependency>
      <groupId>io.capstan</groupId>
      <artifactId>kv-proto</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>

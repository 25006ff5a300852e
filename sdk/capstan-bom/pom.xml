<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <!-- Without the parent, whose versions of other libraries are nobody else's business. -->
  <groupId>io.capstan</groupId>
  <artifactId>capstan-bom</artifactId>
  <version>0.1.0-SNAPSHOT</version>
  <packaging>pom</packaging>

  <name>Capstan bill of materials</name>
  <description>The versions of everything that applications use of one Capstan release</description>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.capstan</groupId>
        <artifactId>capstan-client</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.capstan</groupId>
        <artifactId>capstan-spring-boot-starter</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.capstan</groupId>
        <artifactId>kv-client</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.capstan</groupId>
        <artifactId>kv-proto</artifactId>
        <version>${project.version}</version>
      </dependency>
      <!-- For tests. -->
      <dependency>
        <groupId>io.capstan</groupId>
        <artifactId>capstan-test</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>io.capstan</groupId>
        <artifactId>jepsen-lite</artifactId>
        <version>${project.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <pluginManagement>
      <plugins>
        <!-- For ./mvnw spotless:apply, which comes by here; the version is the parent's. -->
        <plugin>
          <groupId>com.diffplug.spotless</groupId>
          <artifactId>spotless-maven-plugin</artifactId>
          <version>3.12.0</version>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>
</project>

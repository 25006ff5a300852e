<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.capstan</groupId>
    <artifactId>capstan</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>

  <artifactId>jepsen-lite</artifactId>
  <name>Capstan jepsen-lite</name>

  <properties>
    <test.forks>2</test.forks>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.capstan</groupId>
      <artifactId>kv-client</artifactId>
    </dependency>
    <!-- This module adds subcommands to the kv command. -->
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-core</artifactId>
    </dependency>
    <!-- Only the kv command needs it, so it cannot conflict with an application's version. -->
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.jline</groupId>
      <artifactId>jline-reader</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jline</groupId>
      <artifactId>jline-terminal-jni</artifactId>
    </dependency>
    <!-- The server that clusters run; used only through its command line. -->
    <dependency>
      <groupId>io.capstan</groupId>
      <artifactId>kv-server</artifactId>
      <scope>runtime</scope>
    </dependency>
    <!-- These two are needed only for runs through the etcd API, not by application tests. -->
    <dependency>
      <groupId>io.etcd</groupId>
      <artifactId>jetcd-grpc</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>io.capstan</groupId>
      <artifactId>kv-etcd</artifactId>
      <scope>runtime</scope>
      <optional>true</optional>
    </dependency>
    <!-- The server's version, declared here to override an older one in an application's test dependencies. -->
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
      <scope>runtime</scope>
    </dependency>
    <!-- Needed only by users of io.capstan.jepsen.junit and io.capstan.jepsen.container. -->
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>org.testcontainers</groupId>
      <artifactId>testcontainers</artifactId>
      <version>${testcontainers.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>io.capstan</groupId>
      <artifactId>kv-backup</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.capstan</groupId>
      <artifactId>kv-server-faults</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.junit.platform</groupId>
      <artifactId>junit-platform-launcher</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.capstan</groupId>
      <artifactId>kv-proto</artifactId>
      <type>test-jar</type>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <properties>
            <!-- Applies only to classes with @Execution(CONCURRENT). -->
            <configurationParameters>
              junit.jupiter.execution.parallel.enabled=true
              junit.jupiter.execution.parallel.config.strategy=fixed
              junit.jupiter.execution.parallel.config.fixed.parallelism=4
            </configurationParameters>
          </properties>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <!-- Starts the longest class, StoredFormatIT, first. -->
          <runOrder>reversealphabetical</runOrder>
          <environmentVariables>
            <!-- Servers start faster with a class-data archive. -->
            <KV_SERVER_ARCHIVES>${project.build.directory}</KV_SERVER_ARCHIVES>
            <!-- Testcontainers removes containers itself; the Ryuk image is not available everywhere. -->
            <TESTCONTAINERS_RYUK_DISABLED>true</TESTCONTAINERS_RYUK_DISABLED>
          </environmentVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>

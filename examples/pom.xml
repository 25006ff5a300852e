<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <!-- Standalone applications that use the client library. They need:
         ./mvnw install -DskipTests     the library into your local repository
         ./kv up, with the etcd API     a cluster for them; see docs/clients/etcd.md
         a keyspace "coordination"      with history; see docs/guide/coordination.md
         ./mvnw -f examples verify
         Their own .mvn directory builds them one at a time, because several start a cluster.
       The shop is a project of its own; see shop/README.md. -->
  <groupId>shop</groupId>
  <artifactId>examples</artifactId>
  <version>1</version>
  <packaging>pom</packaging>

  <modules>
    <module>applications</module>
    <module>fault-lab</module>
    <module>etcd-election</module>
    <module>beside-jetcd</module>
    <module>beside-lettuce</module>
    <module>beside-cassandra</module>
  </modules>

  <properties>
    <maven.compiler.release>17</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>io.capstan</groupId>
        <artifactId>capstan-bom</artifactId>
        <version>0.1.0-SNAPSHOT</version>
        <type>pom</type>
        <scope>import</scope>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency>
      <groupId>io.capstan</groupId>
      <artifactId>capstan-client</artifactId>
    </dependency>
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter</artifactId>
      <version>5.14.5</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.7.0</version>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>
</project>

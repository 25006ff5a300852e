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

  <artifactId>deploy</artifactId>
  <name>Capstan distribution</name>
  <description>Gathers every jar in target/dist/lib, with kv.jar naming them all on its class path</description>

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
      <groupId>io.capstan</groupId>
      <artifactId>kv-backup</artifactId>
    </dependency>
    <dependency>
      <groupId>io.capstan</groupId>
      <artifactId>kv-etcd</artifactId>
    </dependency>
    <dependency>
      <groupId>io.capstan</groupId>
      <artifactId>kv-sim</artifactId>
    </dependency>
    <dependency>
      <groupId>io.capstan</groupId>
      <artifactId>jepsen-lite</artifactId>
    </dependency>
    <!-- This scope keeps the S3 client off the class path. kv backup loads it from lib/s3. -->
    <dependency>
      <groupId>io.capstan</groupId>
      <artifactId>kv-backup-s3</artifactId>
      <scope>provided</scope>
    </dependency>
    <!-- Optional in kv-client and jepsen-lite, but required by the kv command. -->
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <finalName>kv</finalName>
          <outputDirectory>${project.build.directory}/dist/lib</outputDirectory>
          <!-- The launcher compares the jar's timestamp with the sources' to detect a stale build. -->
          <forceCreation>true</forceCreation>
          <archive>
            <manifest>
              <addClasspath>true</addClasspath>
              <mainClass>io.capstan.client.shell.Kv</mainClass>
            </manifest>
            <manifestEntries>
              <Enable-Native-Access>ALL-UNNAMED</Enable-Native-Access>
            </manifestEntries>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>lib</id>
            <phase>package</phase>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputDirectory>${project.build.directory}/dist/lib</outputDirectory>
            </configuration>
          </execution>
          <execution>
            <id>lib-s3</id>
            <phase>package</phase>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <configuration>
              <includeScope>provided</includeScope>
              <outputDirectory>${project.build.directory}/dist/lib/s3</outputDirectory>
              <!-- Every jar there is loaded, so a new version must replace the old file. -->
              <stripVersion>true</stripVersion>
              <overWriteReleases>true</overWriteReleases>
              <overWriteSnapshots>true</overWriteSnapshots>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <version>${plugin.exec.version}</version>
        <executions>
          <execution>
            <!-- -Dexec.skip leaves it out; kv and nodes then start more slowly. -->
            <id>class-data-archive</id>
            <phase>package</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <executable>${project.basedir}/../kv</executable>
              <arguments>
                <argument>archive</argument>
              </arguments>
              <environmentVariables>
                <JAVA_HOME>${java.home}</JAVA_HOME>
                <KV_NO_BUILD>1</KV_NO_BUILD>
              </environmentVariables>
              <!-- 2: no archive was written, which only costs time. -->
              <successCodes>0,2</successCodes>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- ./mvnw -Pdistribution -DskipTests package: deploy/target/capstan-VERSION.tar.gz -->
      <id>distribution</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-assembly-plugin</artifactId>
            <version>${plugin.assembly.version}</version>
            <executions>
              <execution>
                <id>archive</id>
                <phase>package</phase>
                <goals>
                  <goal>single</goal>
                </goals>
                <configuration>
                  <finalName>capstan-${project.version}</finalName>
                  <appendAssemblyId>false</appendAssemblyId>
                  <attach>false</attach>
                  <descriptors>
                    <descriptor>src/assembly/distribution.xml</descriptor>
                  </descriptors>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>

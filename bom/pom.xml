<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <!-- No parent: an application that imports this POM would also get the parent's versions of gRPC, protobuf and JUnit. -->
  <groupId>dev.cetera</groupId>
  <artifactId>cetera-bom</artifactId>
  <version>0.1.0-SNAPSHOT</version>
  <packaging>pom</packaging>
  <name>Cetera bom</name>
  <description>The versions of Cetera's artifacts, for import into dependencyManagement.</description>
  <inceptionYear>2026</inceptionYear>
  <licenses>
    <license>
      <name>Apache-2.0</name>
      <url>https://www.apache.org/licenses/LICENSE-2.0</url>
    </license>
  </licenses>

  <dependencyManagement>
    <dependencies>
      <dependency>
        <groupId>dev.cetera</groupId>
        <artifactId>cetera-api</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.cetera</groupId>
        <artifactId>cetera-client</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.cetera</groupId>
        <artifactId>cetera-compat</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.cetera</groupId>
        <artifactId>cetera-console</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.cetera</groupId>
        <artifactId>cetera-ctl</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.cetera</groupId>
        <artifactId>cetera-junit</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.cetera</groupId>
        <artifactId>cetera-raft</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.cetera</groupId>
        <artifactId>cetera-server</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.cetera</groupId>
        <artifactId>cetera-spring-boot-starter</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.cetera</groupId>
        <artifactId>cetera-state</artifactId>
        <version>${project.version}</version>
      </dependency>
      <dependency>
        <groupId>dev.cetera</groupId>
        <artifactId>cetera-storage</artifactId>
        <version>${project.version}</version>
      </dependency>
    </dependencies>
  </dependencyManagement>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-install-plugin</artifactId>
          <version>3.1.4</version>
        </plugin>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-deploy-plugin</artifactId>
          <version>3.1.4</version>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>
</project>

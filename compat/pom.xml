<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>dev.cetera</groupId>
    <artifactId>cetera-parent</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>
  <artifactId>cetera-compat</artifactId>
  <name>Cetera compat</name>
  <description>What compatibility with etcd requires in every module: versions, features, and Go's text formats. Also the cluster CA.</description>
  <dependencies>
    <dependency>
      <groupId>dev.cetera</groupId>
      <artifactId>cetera-api</artifactId>
      <version>${project.version}</version>
    </dependency>
    <!-- Builds the certificates of a cluster CA. -->
    <dependency>
      <groupId>org.bouncycastle</groupId>
      <artifactId>bcpkix-jdk18on</artifactId>
    </dependency>
    <dependency>
      <groupId>dev.cetera</groupId>
      <artifactId>cetera-testkit</artifactId>
      <version>${project.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>software.amazon.cryptools</groupId>
      <artifactId>AmazonCorrettoCryptoProvider</artifactId>
      <classifier>${accp.classifier}</classifier>
      <scope>provided</scope>
    </dependency>
  </dependencies>
</project>

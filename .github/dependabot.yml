version: 2
updates:
  - package-ecosystem: maven
    directories: ["/", "/examples/*"]
    schedule:
      interval: weekly
    groups:
      patches:
        update-types: [patch]
    ignore:
      # See console/pom.xml.
      - dependency-name: org.webjars.npm:preact
        versions: ["[10.26.5,10.28.0]"]
      # The client and the starter are built with the oldest lines that they support.
      - dependency-name: com.google.protobuf:*
        update-types: [version-update:semver-major]
      - dependency-name: com.google.protobuf:protoc
      - dependency-name: org.springframework*
        update-types: [version-update:semver-major, version-update:semver-minor]
      - dependency-name: io.micrometer:*
        update-types: [version-update:semver-major, version-update:semver-minor]
  - package-ecosystem: npm
    directory: /console
    schedule:
      interval: monthly
    # These follow the WebJars in console/pom.xml.
    ignore:
      - dependency-name: preact
      - dependency-name: uplot
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly

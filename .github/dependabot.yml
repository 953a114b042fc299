version: 2
updates:
  - package-ecosystem: maven
    directories: ["/", "/examples/*"]
    schedule:
      interval: weekly
    groups:
      patches:
        update-types: [patch]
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

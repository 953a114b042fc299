# shellcheck shell=bash
# shellcheck disable=SC2154 # bin/package sources this file and sets the variables
# Writes the CycloneDX SBOM of `tree`, and the licences of its libraries.

write_sbom() {
  local boms=("$work"/sources/{launcher,ctl}/target/bom.json)
  quietly maven_on_copy -pl launcher,ctl -am org.cyclonedx:cyclonedx-maven-plugin:2.9.3:makeBom -DschemaVersion=1.6 \
    -DoutputFormat=json -DincludeProvidedScope=false -DincludeLicenseText=true -Dcyclonedx.skipNotDeployed=false
  (cd "$tree/lib/jars" && sha256sum -- *) >"$work/jars.sha256"
  jq --slurp --from-file "$root/packaging/sbom.jq" --rawfile sums "$work/jars.sha256" --arg version "$version" \
    --arg java "$(jdk_property JAVA_RUNTIME_VERSION)" --arg vendor "$(jdk_property IMPLEMENTOR)" "${boms[@]}" >"$work/sbom.json"
  jq 'del(.components[].licenses[]?.license?.text)' "$work/sbom.json" >"$tree/sbom.cdx.json"
  write_licenses
  write_aws_lc_licenses
}

jdk_property() {
  sed -n "s/^$1=\"\(.*\)\"/\1/p" "$JAVA_HOME/release"
}

# Lists each library with its licences, and adds the licence texts and the notices that the jars contain.
write_licenses() {
  local id text
  {
    echo "Libraries in lib/jars. The notices of the Java runtime are in runtime/legal."
    jq -r '.components[] | select(.type == "library" and .group != "dev.cetera")
      | "\n\(.group):\(.name):\(.version)",
        "  " + (.licenses[]? | .expression // (.license | [.id // .name, .url // empty] | join(" "))),
        "  " + first(.externalReferences[]? | select(.type == "website") | .url)' "$work/sbom.json"
  } >"$tree/licenses/THIRD-PARTY.txt"
  jq -r '[.components[].licenses[]?.license? | select(.id and .text)] | unique_by(.id)[] | "\(.id) \(.text.content)"' "$work/sbom.json" |
    while read -r id text; do base64 --decode <<<"$text" >"$tree/licenses/$id.txt"; done
  (cd "$work/classes" && find . -type f -ipath '*/META-INF/*' \( -ipath '*licen[cs]e*' -o -iname 'notice*' \) ! -path './cetera-*' \
    -exec cp --parents -t "$tree/licenses" {} +)
}

# ACCP's jar lacks the licences of AWS-LC, so their texts come from the SPDX list in CycloneDX's library.
# That list has placeholders for the copyright holders, or other ones.
write_aws_lc_licenses() {
  local licenses=$tree/licenses/aws-lc
  quietly maven_on_copy --non-recursive dependency:unpack -Dartifact=org.cyclonedx:cyclonedx-core-java:9.0.5 \
    "-DoutputDirectory=$work/spdx" '-Dmdep.unpack.includes=licenses/*.txt'
  install -D -m 644 -t "$licenses" "$work"/spdx/licenses/{Apache-2.0,ISC,MIT,OpenSSL,SSLeay-standalone}.txt
  sed -i -e '/^Copyright.*Software Consortium/d; s/^Copyright.*/Copyright (c) 2015, Google Inc./' \
    -e 's/ ISC \(DISCLAIMS\|BE\) / THE AUTHOR \1 /g' "$licenses/ISC.txt"
  sed -i 's/<year> <copyright holders>/2015-2016 the fiat-crypto authors/' "$licenses/MIT.txt"
}

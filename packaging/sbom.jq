# Merges the CycloneDX documents of the server and the command line into one for the installation.
# $sums: the output of sha256sum for the shipped jars. $version: Cetera's. $java, $vendor: the runtime's.

def jar: "\(.name)-\(.version)\([.purl | capture("classifier=(?<name>[^&]+)") | "-" + .name][0] // "").jar";

def changes:
  if .name == "AmazonCorrettoCryptoProvider" then
    "Stored uncompressed and unsigned, with fewer HMAC test vectors. Its native library, which contains AWS-LC, is in runtime/lib."
  else "Stored uncompressed, without native libraries." end;

# The jars are repacked, so the published artifact is the ancestor of the shipped one.
def shipped($sha256):
  (if .group != "dev.cetera" then
     .pedigree = {ancestors: [{type, group, name, version, purl, hashes}], notes: changes}
   else . end)
  | .type = "library"
  | .hashes = [{alg: "SHA-256", content: $sha256}]
  | .properties = [{name: "cetera:path", value: "lib/jars/\(jar)"}];

([$sums | splits("\n") | select(. != "") | {key: .[66:], value: .[:64]}] | from_entries) as $files
| ([.[] | .metadata.component, .components[]] | unique_by(."bom-ref") | map(select($files[jar]) | shipped($files[jar]))) as $libraries
| ($files | keys - ($libraries | map(jar))) as $unknown
| ($libraries | map(."bom-ref")) as $references
| if $unknown != [] then error("jars that Maven does not list: \($unknown)") else . end
| {
    bomFormat: "CycloneDX",
    specVersion: "1.6",
    version: 1,
    metadata: {
      timestamp: (env.SOURCE_DATE_EPOCH | tonumber | todate),
      component: {type: "application", "bom-ref": "cetera", name: "cetera", version: $version, licenses: [{license: {id: "Apache-2.0"}}]}
    },
    components: ($libraries + [{
      type: "platform", "bom-ref": "openjdk", name: "openjdk", version: $java, publisher: $vendor,
      purl: "pkg:generic/openjdk@\($java | @uri)",
      licenses: [{expression: "GPL-2.0-only WITH Classpath-exception-2.0"}],
      properties: [{name: "cetera:path", value: "runtime"}]
    }]),
    dependencies: (
      [{ref: "cetera", dependsOn: [.[].metadata.component."bom-ref", "openjdk"]}]
      + ([.[].dependencies[] | select(.ref | IN($references[]))] | group_by(.ref)
         | map({ref: .[0].ref, dependsOn: ([.[].dependsOn[]? | select(IN($references[]))] | unique)})))
  }

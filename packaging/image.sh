# shellcheck shell=bash
# shellcheck disable=SC2154 # bin/package sources this file and sets the variables
# Builds the OCI image from `tree` and Debian's packages, without a container engine or a base image.

# Besides the runtime's libraries: bash for the launcher, libc-bin for the C.UTF-8 locale, base-files for os-release.
base_packages=(base-files bash busybox ca-certificates libc-bin libc6 libtinfo6)
# The launcher needs env, readlink and sed; the password prompt needs stty; `kubectl cp` needs tar.
busybox_programs=(cat env ls readlink rm sed stty tar)

build_image() {
  local layout=$work/oci image=$work/oci:$version created layer
  created=$(date --date="@$SOURCE_DATE_EPOCH" +%FT%TZ)
  write_base_layer
  write_cetera_layer
  umoci init --layout "$layout"
  umoci new --image "$image"
  for layer in base cetera; do
    umoci raw add-layer --image "$image" --history.created "$created" --history.created_by "bin/package: $layer" "$work/$layer.tar"
  done
  # The command, directory, ports and user are those of etcd's image.
  umoci config --image "$image" --no-history --created "$created" --os linux --architecture "$arch" \
    --config.cmd /usr/local/bin/etcd --config.workingdir /var/lib/etcd --config.user 0 \
    --config.exposedports 2379/tcp --config.exposedports 2380/tcp \
    --config.env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    --config.label org.opencontainers.image.title=Cetera --config.label "org.opencontainers.image.version=$version"
  umoci gc --layout "$layout"
  name_image "$layout" "$version" "$version$snapshot_suffix"
  normalize "$layout"
  reproducible_tar -C "$layout" --file="$results/$name-image.tar" blobs index.json manifest.json oci-layout
  write_image_sbom
  sed "s/@VERSION@/$version/" "$root/packaging/compose.yaml" >"$results/compose.yaml"
}

# Records the tags $2 and $3 in the layout $1: in the index for containerd, and in a manifest.json for `docker load` and Podman.
name_image() {
  local manifest tags
  tags=$(jq -nc '$ARGS.positional | unique' --args "$2" "$3")
  manifest=$(jq -r '.manifests[0].digest | sub(":"; "/")' "$1/index.json")
  jq -c --argjson tags "$tags" 'def file: "blobs/" + (.digest | sub(":"; "/"));
    [{Config: (.config | file), RepoTags: ["localhost/cetera:" + $tags[]], Layers: (.layers | map(file))}]' \
    "$1/blobs/$manifest" >"$1/manifest.json"
  jq -c --argjson tags "$tags" '.manifests = [$tags[] as $tag | .manifests[0]
    | .annotations += {"org.opencontainers.image.ref.name": $tag, "io.containerd.image.name": "localhost/cetera:\($tag)"}]' \
    "$1/index.json" >"$work/index.json"
  mv "$work/index.json" "$1/index.json"
}

download_base_packages() {
  local libraries
  libraries=$(runtime_dependencies | sed 's/([^)]*)//g; s/,//g')
  read -ra libraries <<<"$libraries"
  set -- "${base_packages[@]}" "${libraries[@]}"
  mkdir "$work/debs" && cd "$work/debs" || exit
  # Package lists that are missing or stale name files that the mirror does not have.
  apt-get download -q "$@" >/dev/null 2>&1 || { apt_update "$@" || true; quietly apt-get download -q "$@"; }
}

write_base_layer() {
  local base=$work/base deb directory program
  (download_base_packages)
  mkdir -p "$base"/{dev,proc,sys,tmp,var/etcd,var/lib/{etcd,dpkg/status.d}}
  for directory in bin lib lib64 sbin; do
    mkdir -p "$base/usr/$directory" && ln -s "usr/$directory" "$base/$directory"
  done
  for deb in "$work"/debs/*.deb; do
    dpkg-deb --fsys-tarfile "$deb" | tar -C "$base" --extract --no-same-owner --keep-directory-symlink
    # Vulnerability scanners read the packages from here.
    dpkg-deb --field "$deb" >"$base/var/lib/dpkg/status.d/$(dpkg-deb --field "$deb" Package)"
  done
  find "$base/usr/share/doc" -type f ! -name copyright -delete
  find "$base"/usr/{bin,sbin} -mindepth 1 ! -name bash ! -name busybox -delete
  mkdir -p "$base/etc/ssl/certs"
  cat "$base"/usr/share/ca-certificates/mozilla/*.crt >"$base/etc/ssl/certs/ca-certificates.crt"
  rm -r "$base"/usr/share/{ca-certificates,locale,man} "$base"/usr/lib/*/gconv
  for program in "${busybox_programs[@]}"; do ln -s busybox "$base/usr/bin/$program"; done
  ln -s bash "$base/usr/bin/sh"
  printf '%s\n' root:x:0:0::/root:/bin/sh nonroot:x:65532:65532::/var/lib/etcd:/bin/sh >"$base/etc/passwd"
  printf '%s\n' root:x:0: nonroot:x:65532: >"$base/etc/group"
  printf '%s\n' 'passwd: files' 'group: files' 'hosts: files dns' >"$base/etc/nsswitch.conf"
  normalize "$base"
  # A new named volume takes the mode of its mount point, and any --user must be able to write there.
  chmod 1777 "$base"/{tmp,var/tmp,var/etcd,var/lib/etcd}
  reproducible_tar -C "$base" --file="$work/base.tar" .
}

write_cetera_layer() {
  local layer=$work/layer program
  mkdir -p "$layer"/{opt,usr/local/bin}
  cp -R "$tree" "$layer/opt/cetera"
  for program in "$tree"/bin/*; do ln -s "/opt/cetera/bin/${program##*/}" "$layer/usr/local/bin"; done
  reproducible_tar -C "$layer" --file="$work/cetera.tar" .
}

# Adds Debian's packages to the SBOM of the tree.
write_image_sbom() {
  local deb
  for deb in "$work"/debs/*.deb; do
    # shellcheck disable=SC2016 # dpkg-deb expands the fields
    dpkg-deb --show --showformat='${Package} ${Version} ${Architecture}\n' "$deb"
  done >"$work/debs.txt"
  jq --rawfile debs "$work/debs.txt" --arg distribution "$(sed -n 's/^ID=//p' "$work/base/usr/lib/os-release")" '
    [$debs | splits("\n") | select(. != "") | split(" ") | "pkg:deb/\($distribution)/\(.[0])@\(.[1] | @uri)?arch=\(.[2])" as $purl
      | {type: "library", "bom-ref": $purl, name: .[0], version: .[1], purl: $purl}] as $packages
    | .metadata.component.type = "container"
    | .components += $packages
    | .dependencies[0].dependsOn += ($packages | map(.purl))' "$tree/sbom.cdx.json" >"$results/$name-image.cdx.json"
}

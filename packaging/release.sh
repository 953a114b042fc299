# shellcheck shell=bash
# shellcheck disable=SC2154 # bin/package sources this file and sets the variables
# Turns a build into a release: its preconditions, its version and its signatures.

check_release() {
  local changes
  [ "${CETERA_BUILD:-}" != never ] || die "bin/package: --version needs a clean build; unset CETERA_BUILD"
  grep -qxF "## ${release%%-*}" "$root/CHANGELOG.md" || die "bin/package: CHANGELOG.md has no section \"## ${release%%-*}\""
  [ -e "$root/.git" ] || return 0
  changes=$(git -C "$root" status --porcelain)
  [ -z "$changes" ] || die "bin/package: a release is built from a commit, and these changes are not committed:" "$changes"
}

check_signing_key() {
  gpg --list-secret-keys -- "$signing_key" >/dev/null 2>&1 || die "bin/package: gpg has no secret key \"$signing_key\""
}

# Replaces the SNAPSHOT version in the copy of the sources, so that the checkout stays as it is.
set_release_version() {
  local snapshot
  snapshot=$(pom_value version)
  find "$work/sources" \( -name pom.xml -o -name '*.md' \) -exec sed -i "s/${snapshot//./\\.}/$version/g" {} +
}

# SHA256SUMS covers every package. Maven repositories expect a signature beside each artifact.
sign_results() {
  local file files
  mapfile -d '' files < <(find "$results" \( -name SHA256SUMS -o -name '*.jar' -o -name '*.pom' \) -print0)
  for file in "${files[@]}"; do
    gpg --quiet --armor --local-user "$signing_key" --detach-sign "$file" || die "bin/package: signing failed; $output is unchanged"
  done
}

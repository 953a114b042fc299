#!/bin/sh
# Prints the commit of this checkout, as a build reports it. "-modified" follows if an input of the build differs from it.
# Prints nothing if Git cannot tell.
cd "$(dirname "$0")/.." || exit 0

# Without these options, Git would report the repository around an unpacked copy of the sources.
checkout() {
  git --no-optional-locks --git-dir=.git --work-tree=. "$@" 2>/dev/null
}

commit=$(checkout rev-parse --verify HEAD) || exit 0
changes=$(checkout status --porcelain --untracked-files=all -- \
  pom.xml ':(glob)*/pom.xml' ':(glob)*/src/main/**' .mvn bin packaging) || exit 0
# Git's own abbreviation varies between clones.
printf '%.8s%s\n' "$commit" "${changes:+-modified}"

# What package-check and release-check share: a temporary directory, and a Maven that knows no Coppice.
root=$(cd "$(dirname "$(readlink -f "$0")")/.." && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

fail() {
  echo "${0##*/}: $*" >&2
  exit 1
}

quietly() { # COMMAND...: its output is shown only when it fails
  "$@" > "$work/log" 2>&1 || { tail -n 40 "$work/log" >&2; fail "failed: $*"; }
}

# A local repository that links to the usual one for everything but Coppice.
repository=$work/repository
mkdir -p "$repository/io"
for group in ~/.m2/repository/* ~/.m2/repository/io/*; do
  name=${group#~/.m2/repository/}
  if [ -e "$group" ] && [ "$name" != io ] && [ "$name" != io/coppice ]; then
    ln -s "$group" "$repository/$name"
  fi
done
maven=(mvn -B -ntp "-Dmaven.repo.local=$repository")

version=$(sed -n 's:^  <version>\(.*\)</version>:\1:p' "$root/pom.xml")

clone_by_url() { # into $work/clone
  # The origin is a snapshot of the working tree, so that uncommitted changes are checked too.
  local origin=(git -C "$root" --git-dir="$work/origin" --work-tree="$root")
  git init -q --bare "$work/origin"
  "${origin[@]}" add -A
  "${origin[@]}" -c user.name=check -c user.email=check@localhost commit -q -m snapshot
  git clone -q --depth 1 "file://$work/origin" "$work/clone"
}

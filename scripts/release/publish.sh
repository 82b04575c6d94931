#!/bin/sh
# Publishes what build.sh has written, with GitHub's CLI: scripts/release/publish.sh TAG FOLDER
# If RELEASE_SIGNING_KEY holds a private Ed25519 key, it signs the files first. This script runs nothing from npm,
# so no dependency sees that key or the token.
set -eu

fail() {
  echo "Cannot publish the release: $1" >&2
  exit 2
}

[ $# = 2 ] || fail 'expected TAG FOLDER'
tag=$1
# `kith upgrade` takes the latest release, and GitHub would give that mark to a later patch of an older version.
highest=$({ echo "$tag"; git tag --list 'v[0-9]*'; } | grep -v -e - | sort --version-sort | tail -n 1)
# The mark is the default. GitHub may refuse a request for it, because gh starts with a draft.
notLatest=$([ "$highest" = "$tag" ] || echo --latest=false)
cd "$2/files"
[ -f "kith-${tag#v}.tgz" ] || fail "\"$2\" does not hold the release $tag"
sha256sum --check --quiet SHA256SUMS
rm -f ./*.sig

if [ -n "${RELEASE_SIGNING_KEY:-}" ]; then
  key=$(mktemp)
  trap 'rm -f "$key"' EXIT
  printf '%s\n' "$RELEASE_SIGNING_KEY" | tr -d '\r' >"$key"
  unset RELEASE_SIGNING_KEY
  ssh-keygen -y -P '' -f "$key" 2>/dev/null | grep -q '^ssh-ed25519 ' ||
    fail 'RELEASE_SIGNING_KEY is not a private Ed25519 key without a passphrase'
  # The namespace is that of src/api/hosts/package-signature.ts.
  ssh-keygen -q -Y sign -n kith -f "$key" ./*
else
  echo 'RELEASE_SIGNING_KEY is not set, so the release is not signed.' >&2
fi

# `kith upgrade` takes a prerelease only by its version.
case $tag in
  *-*) isPrerelease=true ;;
  *) isPrerelease=false ;;
esac
# gh keeps the release as a draft until all its files have arrived.
gh release create "$tag" --verify-tag --prerelease="$isPrerelease" ${notLatest:+"$notLatest"} \
  --title "Kith ${tag#v}" --notes-file ../notes.md ./*

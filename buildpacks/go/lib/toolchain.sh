# Fetches a newer toolchain from the module proxy. Go 1.21 and later do this themselves, but older versions cannot.
# https://go.dev/doc/toolchain

# wanted_go VERSION: prints the version that go.mod or go.work requires, if it is newer than VERSION.
wanted_go() {
  local wanted
  # `go 1.25` is a language version. Since 1.21, its first toolchain has the form 1.25.0.
  wanted=$(cat go.mod go.work "${KITH_GO_WORKSPACE:-.}"/go.{mod,work} 2>/dev/null | tr -d '\r' |
    sed -nE 's/^(go[[:space:]]+|toolchain[[:space:]]+go)([0-9]+\.[0-9]+(\.[0-9]+|rc[0-9]+)?).*/\2/p' |
    sed -E 's/^([0-9]+\.(2[1-9]|[3-9][0-9]))$/\1.0/' | sort -V | tail -n 1)
  [ -n "$wanted" ] && [ "$(printf '%s\n' "$1" "$wanted" | sort -V | tail -n 1)" != "$1" ] && echo "$wanted"
}

# fetch_go VERSION CACHE: downloads the toolchain and prints its folder. Messages go to stderr.
fetch_go() {
  local module dir file arch
  arch=$(go env GOARCH)
  module=golang.org/toolchain@v0.0.1-go$1.linux-$arch
  dir=$2/go/pkg/mod/$module
  if [ ! -f "$dir/.kith-ready" ]; then
    # Use an empty folder, because this Go may be too old to parse the app's go.mod.
    (cd "$(mktemp -d)" && with_config env GO111MODULE=on GOPATH="$2/go" GOFLAGS=-modcacherw go mod download "$module") >&2 || return 1
    # Module zips cannot contain nested go.mod files or file modes, so restore them.
    find "$dir" -name _go.mod | while read -r file; do cp "$file" "${file%/_go.mod}/go.mod"; done
    find "$dir/bin" "$dir/pkg/tool" -type f -exec chmod +x {} + >&2
    touch "$dir/.kith-ready"
  fi
  echo "$dir"
}

# shellcheck shell=bash
# Steps that only some frameworks need.

# Tells a framework about the router, or tells the user what to set.
introduce_router() {
  local tag first second
  while IFS=$'\t' read -r tag first second; do
    if [ "$tag" = warn ]; then warn "$first" "$second"
    else
      info "$first defaults to $second, so that forms work behind the router"
      mkdir -p .profile.d
      echo "export $first=\"\${$first-$second}\"" >>.profile.d/nodejs-router.sh
    fi
  done < <(own_node "$PACK_DIR/lib/plan-router.cjs")
}

# move_next_caches FROM TO: moves the compilers' caches of each Next.js app, up to two folders deep. fetch-cache stays,
# because dynos read it, and because a later build would render pages from its old responses.
move_next_caches() {
  local path part
  for path in "$1"/{.,*,*/*}/.next/cache/{webpack,turbopack,swc,eslint,.tsbuildinfo,.rscinfo}; do
    part=${path#"$1"/}
    [[ -e $path && ! -e $2/$part && -f $BUILD_DIR/${part%/.next/*}/package.json ]] || continue
    [[ $part != node_modules/* ]] || continue
    # A full disk must not leave half a cache.
    { mkdir -p "$2/${part%/*}" && mv "$path" "$2/$part"; } || rm -rf "${2:?}/$part"
  done
}

# A build that fails saves nothing, so a damaged cache cannot fail the next one too.
restore_next_caches() {
  [ -d "$CACHE_DIR/next" ] || return 0
  info "Using Next.js's cache from the last build"
  move_next_caches "$CACHE_DIR/next" "$BUILD_DIR"
  rm -rf "$CACHE_DIR/next"
}

save_next_caches() { move_next_caches "$BUILD_DIR" "$CACHE_DIR/next"; }

# The environment of dynos with Java. Names and heap sizes are those of Heroku's JVM buildpack.
export JAVA_HOME="$HOME/.jdk"
export PATH="$JAVA_HOME/bin:$PATH"

# A JVM would size its heap and thread pools for the host. Later options win, so the app can override each of these.
kith_jvm_options() {
  local mib=${KITH_MEMORY_MIB:-0} options='-Dfile.encoding=UTF-8' heap cores=0
  if [ "$mib" -gt 0 ]; then
    heap=$((mib * 4 / 5))
    [ "$mib" -gt 1024 ] || heap=$((mib * 671 / 1024)) cores=4
    [ "$mib" -gt 512 ] || heap=$((mib * 300 / 512)) cores=2 options+=' -Xss512k'
    case "${JAVA_TOOL_OPTIONS:-} ${JAVA_OPTS:-}" in
      *MaxRAMPercentage*) options+=" -XX:MaxRAM=${mib}m" ;;
      *) options+=" -Xmx${heap}m" ;;
    esac
  fi
  [ "$cores" = 0 ] || options+=' -XX:CICompilerCount=2'
  [ "$cores" = 0 ] || [ "$(nproc)" -le "$cores" ] || options+=" -XX:ActiveProcessorCount=$cores"
  export JAVA_TOOL_OPTIONS="$options${JAVA_TOOL_OPTIONS:+ $JAVA_TOOL_OPTIONS}"
}

# kith_jdbc PREFIX URL: Heroku also adds sslmode=require, but the server here may offer no TLS.
kith_jdbc() {
  local pattern='^(postgres|postgresql|mysql|mariadb)://(([^:/]*)(:([^/]*))?@)?([^?#]+)(\?([^#]*))?'
  [[ $2 =~ $pattern ]] || return 0
  local scheme=${BASH_REMATCH[1]/%postgres/postgresql} place=${BASH_REMATCH[6]} query=${BASH_REMATCH[8]}
  local user=${BASH_REMATCH[3]} password=${BASH_REMATCH[5]}
  password=${password//+/%2B} && password=${password//&/%26} && password=${password//\\/%5C}
  query+="${user:+&user=$user}${password:+&password=$password}"
  export "$1_URL=jdbc:$scheme://$place${query:+?${query#&}}"
  export "$1_USERNAME=$(printf %b "${user//%/\\x}")" "$1_PASSWORD=$(printf %b "${password//%/\\x}")"
}

kith_databases() {
  local name
  # The last one that is set wins.
  for name in CLEARDB_DATABASE_URL JAWSDB_MARIA_URL JAWSDB_URL DATABASE_URL DATABASE_CONNECTION_POOL_URL; do
    kith_jdbc JDBC_DATABASE "${!name:-}"
  done
  for name in DATABASE_CONNECTION_POOL_URL "${!HEROKU_POSTGRESQL_@}"; do kith_jdbc "${name%_URL}_JDBC" "${!name:-}"; done
  if [ -n "${JDBC_DATABASE_URL:-}" ] && [ "${DISABLE_SPRING_DATASOURCE_URL:-}" != true ] &&
    [ -z "${SPRING_DATASOURCE_URL:-}${SPRING_DATASOURCE_USERNAME:-}${SPRING_DATASOURCE_PASSWORD:-}" ]; then
    export SPRING_DATASOURCE_URL="$JDBC_DATABASE_URL" SPRING_DATASOURCE_USERNAME="${JDBC_DATABASE_USERNAME:-}" \
      SPRING_DATASOURCE_PASSWORD="${JDBC_DATABASE_PASSWORD:-}"
  fi
  if [ -n "${REDIS_URL:-}" ] && [ "${DISABLE_SPRING_REDIS_URL:-}" != true ]; then
    export SPRING_REDIS_URL="${SPRING_REDIS_URL:-$REDIS_URL}" SPRING_DATA_REDIS_URL="${SPRING_DATA_REDIS_URL:-$REDIS_URL}"
  fi
}

kith_jvm_options
kith_databases
unset -f kith_jvm_options kith_jdbc kith_databases

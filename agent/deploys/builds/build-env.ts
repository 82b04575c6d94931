/**
 * The stack name passed to buildpacks. Classic buildpacks check it against a list, so it is the name of the closest
 * Heroku stack.
 */
export const STACK = 'heroku-24';

// Builds inherit the host's network settings, and nothing else from the agent's environment.
const NETWORK_KEYS = [
  'http_proxy',
  'https_proxy',
  'no_proxy',
  'HTTP_PROXY',
  'HTTPS_PROXY',
  'NO_PROXY',
  'ALL_PROXY',
  'all_proxy',
  'NODE_EXTRA_CA_CERTS',
  'SSL_CERT_FILE',
  'SSL_CERT_DIR',
  'GIT_SSL_CAINFO',
  'PIP_CERT',
  'CURL_CA_BUNDLE',
  'PIP_INDEX_URL',
  'PIP_EXTRA_INDEX_URL',
  // pip needs this to use an index that has no certificate.
  'PIP_TRUSTED_HOST',
  'KITH_APT_SOURCES',
  'KITH_RUBY_MIRROR',
  'KITH_PYTHON_MIRROR',
  'KITH_NODE_UPDATES',
  'npm_config_registry',
  'NPM_CONFIG_REGISTRY',
  'YARN_NPM_REGISTRY_SERVER',
  'BUNDLE_MIRROR__ALL',
  'KITH_JAVA_MIRROR',
  'KITH_MAVEN_MIRROR',
  'KITH_GRADLE_MIRROR',
  'GOPROXY',
  'GOSUMDB',
  'GOPRIVATE',
  'GONOPROXY',
  'GONOSUMDB',
  'GOINSECURE',
];

/** The base environment of every build. Config vars are passed separately, as files. */
export function buildEnv(agentEnv: NodeJS.ProcessEnv, toolsBin: string): Readonly<Record<string, string>> {
  const network = NETWORK_KEYS.flatMap((key) => {
    const value = agentEnv[key];
    return value === undefined ? [] : [[key, value] as const];
  });
  return {
    ...Object.fromEntries(network),
    // Go's own installer uses the last folder.
    PATH: `${toolsBin}:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/go/bin`,
    KITH_BUILD_NODE: `${toolsBin}/node`,
    LANG: 'C.UTF-8',
    STACK,
  };
}

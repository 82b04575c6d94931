// Translates the host's network settings, because Java ignores the usual environment variables.
//
// network.cjs trust FILE      writes the host's CAs as a trust store
// network.cjs options FILE    prints options for the JVMs of a build; FILE may become their trust store
// network.cjs maven [MIRROR]  prints global settings for Maven, if it needs any
const { createHash } = require('node:crypto');
const { existsSync, writeFileSync } = require('node:fs');
const { textOf } = require('./project.cjs');

const { env } = process;
const OWN_CAS = [env.SSL_CERT_FILE, env.NODE_EXTRA_CA_CERTS, env.CURL_CA_BUNDLE].filter(Boolean);
const SYSTEM_CAS = ['/etc/ssl/certs/ca-certificates.crt', '/etc/pki/tls/certs/ca-bundle.crt'];

const int = (value, bytes) => Buffer.from(value.toString(16).padStart(bytes * 2, '0'), 'hex');
const utf = (text) => [int(text.length, 2), Buffer.from(text)];

/** Writes the JKS format with Java's default password. keytool would start a JVM for each certificate. */
function trust(file) {
  const text = [...SYSTEM_CAS, ...OWN_CAS].map(textOf).join('\n');
  const found = [...new Set(text.match(/(?<=-BEGIN CERTIFICATE-----)[^-]+/g))];
  const entries = found.flatMap((each, at) => {
    const der = Buffer.from(each, 'base64');
    return [int(2, 4), ...utf(`ca${at}`), int(0, 8), ...utf('X.509'), int(der.length, 4), der];
  });
  const body = Buffer.concat([int(0xfeedfeed, 4), int(2, 4), int(found.length, 4), ...entries]);
  const seal = createHash('sha1')
    .update(Buffer.from('changeit', 'utf16le').swap16())
    .update('Mighty Aphrodite');
  writeFileSync(file, Buffer.concat([body, seal.update(body).digest()]));
}

function proxies() {
  const direct = (env.no_proxy || env.NO_PROXY || '').split(/[,\s]+/).filter(Boolean);
  const names = direct.map((name) => name.replace(/^\*?\./, '')).flatMap((name) => [name, `*.${name}`]);
  const nonProxyHosts = ['localhost', '127.*', ...names].join('|');
  return ['http', 'https'].flatMap((protocol) => {
    const text = env[`${protocol}_proxy`] || env[`${protocol.toUpperCase()}_PROXY`] || '';
    const url = URL.parse(text.includes('://') ? text : `http://${text}`);
    if (url === null) return [];
    const [username, password] = [url.username, url.password].map(decodeURIComponent);
    return { protocol, host: url.hostname, port: url.port || '80', username, password, nonProxyHosts };
  });
}

function options(file) {
  const pairs = proxies().flatMap(({ protocol, host, port, username, password, nonProxyHosts }) => [
    [`${protocol}.proxyHost`, host],
    [`${protocol}.proxyPort`, port],
    [`${protocol}.proxyUser`, username],
    [`${protocol}.proxyPassword`, password],
    ['http.nonProxyHosts', nonProxyHosts],
  ]);
  // An overlay usually brings the app's own trust store.
  if (OWN_CAS.length > 0 && !existsSync('.jdk-overlay')) {
    trust(file);
    pairs.push(['javax.net.ssl.trustStore', file]);
  }
  const quoted = (value) => `"${value.replaceAll('"', `"'"'"`)}"`;
  console.log(pairs.flatMap(([key, value]) => (value ? `-D${key}=${quoted(value)}` : [])).join(' '));
}

function element(name, fields) {
  const escaped = (value) => value.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
  const inner = Object.entries(fields).map(([key, value]) => value && `<${key}>${escaped(value)}</${key}>`);
  return `<${name}>${inner.join('')}</${name}>`;
}

function maven(url) {
  const mirror = url ? element('mirror', { id: 'kith', mirrorOf: 'central', url }) : '';
  const list = proxies().map((proxy) => element('proxy', { id: proxy.protocol, ...proxy }));
  if (mirror === '' && list.length === 0) return;
  console.log(`<settings><mirrors>${mirror}</mirrors><proxies>${list.join('')}</proxies></settings>`);
}

({ trust, options, maven })[process.argv[2]](process.argv[3]);

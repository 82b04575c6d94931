/*
 * Makes an error's text fit for a public bug report. Most private things have a form, such as an address or a path.
 * Bare words have none, so the caller lists them. In doubt, a word is left out.
 */
import { isIP } from 'node:net';

/** They identify nobody, and say a lot. */
const PUBLIC_WORDS = new Set([
  'kith',
  'root',
  'admin',
  'localhost',
  'docker',
  'library',
  'latest',
  'node.js',
  'docker.io',
]);
/** The manual's pages and the system's own places. A mount below them, such as /run/media/USER, is not among these. */
const SYSTEM_PATH =
  /^docs\/[a-z/-]+\.md$|^\/(?:(?:usr\/)?s?bin\/[\w.+-]+|proc\/[a-z_/]+|sys\/fs\/cgroup(?:\/[a-z_.]+)?|(?:var\/)?run\/docker\.sock)$/;

type Rule = readonly [RegExp, string | ((found: string) => string)];

/** In this order, so that the larger thing goes first. */
const RULES: readonly Rule[] = [
  [/\b[a-z][a-z0-9+.-]*:\/\/[^\s"'`]*[^\s"'`.,:;)]/gi, '<url>'],
  // Docker and Node list the names of a wrong certificate to the end of the line. They can be any text.
  [/(?<=certificate is valid for |cert's (?:altnames|CN): ).+|(?<=\bHost: )\S+(?= is not )/g, '<name>'],
  // Kith and most programs quote the names in their messages.
  [/"[^"\n]*"|(?<!\w)'[^'\n]*'|‘[^’\n]*’|“[^”\n]*”/g, '"<name>"'],
  [
    /\b(?:Bearer|Basic) \S{8,}|(?<=\b\w*(?:token|password|secret|key|credential|signature)\w*[=:] ?)\S+/gi,
    '<secret>',
  ],
  [/[^\s<(]+@[^\s>),]+/g, '<name>'],
  [
    /[^\s"'`(=]*\/[^\s"'`),;]*[^\s"'`),;:.]/g,
    (path) => (SYSTEM_PATH.test(path) || /^(?:I\/O|input\/output)$/i.test(path) ? path : '<path>'),
  ],
  // OpenSSL writes "SSL routines::" before the reason of an error.
  [/(?<!SSL routines)[\da-f]*:[\da-f]*:[\da-f:.]*(?:[\da-f]|(?<=:))(?:%\w+)?/gi, hideIpv6],
  [/\b\d{1,3}(?:\.\d{1,3}){3}\b/g, '<address>'],
  [
    /(?<![\p{L}\d_/-])[\p{L}\d_-]+(?:\.[\p{L}\d_-]+)*\.\p{L}[\p{L}\d-]+/gu,
    (name) => (PUBLIC_WORDS.has(name.toLowerCase()) ? name : '<domain>'),
  ],
  [
    /(?<=\b(?:lookup|resolve (?:host|proxy):|connect to|ENOTFOUND|EAI_AGAIN) )(?!(?:the|server)\b)[\w-]+/g,
    '<name>',
  ],
  [/[\w+=-]{16,}/g, (word) => (/\d/.test(word) || word.length >= 32 ? '<id>' : word)],
];

export type Redact = (text: string) => string;

export function redactor(names: readonly string[]): Redact {
  const hidden = names
    .map((name) => name.trim())
    .filter((name) => name !== '' && !PUBLIC_WORDS.has(name.toLowerCase()))
    .sort((a, b) => b.length - a.length);
  // A rule would end at the space or quote in such a name, and leave the rest.
  const isPhrase = (name: string): boolean => /[\s"'`(),;=]/.test(name);
  const rules: readonly Rule[] = [
    ...nameRule(hidden.filter(isPhrase)),
    ...RULES,
    ...nameRule(hidden.filter((name) => !isPhrase(name))),
  ];
  return (text) =>
    rules.reduce(
      (rest, [pattern, by]) => rest.replace(pattern, (found) => (typeof by === 'string' ? by : by(found))),
      text,
    );
}

function nameRule(names: readonly string[]): readonly Rule[] {
  if (names.length === 0) return [];
  const any = names.map((name) => name.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&')).join('|');
  // The first branch passes over what is hidden already.
  const pattern = new RegExp(
    `<(?:url|name|secret|path|address|domain|id)>|(?<![\\p{L}\\d])(?:${any})(?![\\p{L}\\d])`,
    'giu',
  );
  return [[pattern, (found) => (/^<\w+>$/.test(found) ? found : '<name>')]];
}

/** A time of day has colons too. Node prints an address and its port without brackets. */
function hideIpv6(found: string): string {
  const isAddress = isIP(found) !== 0 || found.includes('::') || found.split(':').length > 4;
  return isAddress ? '<address>' : found;
}

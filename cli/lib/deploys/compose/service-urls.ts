import { otherPorts } from '../../../../src/ledger/traffic/web-ports-of.ts';

/** The URL of a web service, followed by those of its further ports. */
export function serviceUrls(webUrl: string, rules: Readonly<Record<string, string>> = {}): readonly string[] {
  // A program that speaks TLS sets cookies that browsers drop over HTTP. Every port of the router accepts TLS.
  const url = rules['protocol'] === undefined ? webUrl : webUrl.replace(/^http:/, 'https:');
  return [
    url,
    ...otherPorts(new Map(Object.entries(rules))).map((port) => webUrl.replace('://', `://${port}-`)),
  ];
}

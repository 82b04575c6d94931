const CODING = /^[\t ]*([^\t ;]+)[\t ]*(?:;[\t ]*q=([^\t ]*)[\t ]*)?$/;
const WEIGHT = /^(?:0?\.\d+|0\.?|1(?:\.0*)?)$/;

/** Nearly all browsers send the same value. */
const last = { header: '', accepts: false };

/**
 * Whether a client takes gzip, and does not prefer an unchanged body (RFC 9110 12.5.3). An unchanged body is always
 * safe, so a missing or unclear header means no.
 * @param header the value of Accept-Encoding
 */
export function acceptsGzip(header: string | null): boolean {
  if (header === null) return false;
  if (header !== last.header) {
    last.header = header;
    last.accepts = prefersGzip(header);
  }
  return last.accepts;
}

function prefersGzip(header: string): boolean {
  const weights = new Map<string, number>();
  for (const entry of header.toLowerCase().split(',')) {
    if (entry.trim() === '') continue;
    const [, coding, weight = '1'] = CODING.exec(entry) ?? [];
    if (coding === undefined || !WEIGHT.test(weight)) return false;
    const name = coding === 'x-gzip' ? 'gzip' : coding;
    weights.set(name, Math.min(Number(weight), weights.get(name) ?? 1));
  }
  const others = weights.get('*') ?? 0;
  const gzip = weights.get('gzip') ?? others;
  return gzip > 0 && gzip >= (weights.get('identity') ?? others);
}

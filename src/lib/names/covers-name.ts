/** Whether a certificate name matches a hostname. A wildcard matches exactly one label, the first (RFC 6125). */
export function coversName(pattern: string, name: string): boolean {
  if (!pattern.startsWith('*.')) return pattern === name;
  const dot = name.indexOf('.');
  return dot > 0 && name.slice(dot) === pattern.slice(1);
}

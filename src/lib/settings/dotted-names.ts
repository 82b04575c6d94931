/**
 * Images read variables such as `discovery.type`, but a release cannot have such a key. So the config var
 * has an escaped name, `KITH_DOTTED_discovery_2Etype`, and an image's container gets the real one.
 */
const PREFIX = 'KITH_DOTTED_';
/** Never matches an ordinary name, so a stored name cannot stand for `PORT`. */
const DOTTED = /^(?=.*\W)\w[\w.[\]-]*$/;

/** Returns any other name unchanged. */
export function storedName(name: string): string {
  if (!DOTTED.test(name)) return name;
  return PREFIX + name.replaceAll(/[\W_]/g, (sign) => `_${sign.charCodeAt(0).toString(16).toUpperCase()}`);
}

/** The inverse of `storedName`. */
export function realName(key: string): string {
  if (!key.startsWith(PREFIX)) return key;
  const name = key
    .slice(PREFIX.length)
    .replaceAll(/_([\dA-F]{2})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)));
  return storedName(name) === key ? name : key;
}

export function isDotted(key: string): boolean {
  return realName(key) !== key;
}

export function withRealNames(vars: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(vars).map(([key, value]) => [realName(key), value]));
}

/**
 * Stands in for a login that Kith cannot carry over. No password has this hash, so the app stays closed until its owner
 * sets a login or removes this rule.
 */
export const LOCKED_LOGIN = {
  key: 'basic-auth:locked',
  hash: `$scrypt$ln=14,r=8,p=1$${'A'.repeat(22)}$${'A'.repeat(43)}`,
} as const;

export function unlockHint(app: string): string {
  return `Set a password with \`kith routing:set basic-auth:USER=PASSWORD -a ${app}\`, or do without a login: \`kith routing:unset ${LOCKED_LOGIN.key} -a ${app}\``;
}

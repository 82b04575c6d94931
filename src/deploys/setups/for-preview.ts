import type { AccessRule } from '../../ledger/pipelines/review-rules.ts';
import { LOCKED_LOGIN } from '../../ledger/traffic/locked-login.ts';
import { isLoginRule, type KithFields } from './kith-fields.ts';

/** These would reach beyond the review app, or open the login that it inherits. */
const FOREIGN_RULES = /^(?:exempt$|auth-headers$|redirect:|path:)/;

/**
 * What a review app takes of `kith`. Anyone who can open a pull request writes that file, so it gets nothing that needs
 * consent, and no rule that would replace one from its pipeline. A login in the file locks an app that inherits none.
 */
export function forPreview(kith: KithFields, inherited: readonly AccessRule[]): KithFields {
  const {
    volumes = {},
    shares = [],
    containers = {},
    routing = {},
    checks,
    jobs,
    autosleep,
    features,
  } = kith;
  const rules = Object.entries(routing).filter(
    ([key]) =>
      !isLoginRule(key) && !FOREIGN_RULES.test(key) && !(key === 'allow' && inherited.includes('allow')),
  );
  const isLocked = Object.keys(routing).some(isLoginRule) && !inherited.includes('login');
  return {
    routing: { ...(isLocked && { [LOCKED_LOGIN.key]: null }), ...Object.fromEntries(rules) },
    volumes: Object.fromEntries(
      Object.entries(volumes).map(([name, { replicate: _replicate, ...volume }]) => [name, volume]),
    ),
    shares: shares.filter(({ volume }) => !volume.includes('/')),
    containers: Object.fromEntries(
      Object.entries(containers).map(([type, { root: _root, privileges: _privileges, ...rest }]) => [
        type,
        rest,
      ]),
    ),
    checks,
    jobs,
    autosleep,
    features,
  };
}

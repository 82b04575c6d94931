import { PlatformError } from '../../errors.ts';
import { CLUSTER_SETTINGS, type Rule, RULES } from './setting-types.ts';

const INSTEAD: Readonly<Partial<Record<Rule, string>>> = {
  'reserve-names': 'To let a user take a reserved name, run `kith zones:add ZONE --user USER`',
  'wait-for-tunnels': 'For the sidecar of a VPN server, use the container setting tunnel=false',
  'keep-reserve': "A live copy or a follower may use a disk's reserve if you name its host",
  'week-of-logs': 'To keep logs for a shorter time, run `kith cluster:set log-retention=1d`',
  'strict-deploys': 'To let sites always go back, run `kith sites:deploy --go-back always -a APP`',
};

/** Scripts may still turn a rule on, which changes nothing. */
export function mustKeepRules(changes: Readonly<Partial<Record<string, boolean>>>): void {
  const rule = RULES.find((name) => changes[name] === false);
  if (rule === undefined) return;
  throw new PlatformError('invalid_params', `Cannot turn off ${rule}: it holds in every cluster`, {
    hint: INSTEAD[rule] ?? `You can turn off these settings: ${CLUSTER_SETTINGS.join(', ')}`,
  });
}

import {
  describeIssuer,
  describeRemaining,
  namePasses,
  type Origin,
} from '../../../src/api/people/describe-passes.ts';
import type { AccessChange, PassResource } from '../../../src/api/people/pass.ts';
import { UsageError } from '../line/cli-error.ts';
import type { Screen } from '../print/screen.ts';

export const ORIGIN_FLAGS = {
  peer: { value: 'PEER', summary: 'all that was issued through this host, even a removed one' },
  'issued-by': { value: 'USER', summary: 'all that this user has issued, even a removed one' },
} as const;

type Flags = {
  readonly mine: boolean;
  readonly peer?: string | undefined;
  readonly 'issued-by'?: string | undefined;
};

export function originOf({ mine, peer, 'issued-by': user }: Flags): Origin | null {
  if ([mine, peer !== undefined, user !== undefined].filter(Boolean).length > 1)
    throw new UsageError('Use only one of --mine, --peer and --issued-by');
  if (peer !== undefined) return { kind: 'peer', name: peer };
  return user === undefined ? null : { kind: 'user', name: user };
}

export function showPasses(screen: Screen, passes: readonly PassResource[]): void {
  if (passes.length === 0) return screen.line('No token, invite, link, password or passkey was found.');
  screen.table(
    ['ID', 'TYPE', 'USER', 'DESCRIPTION', 'EXPIRES', 'ISSUED BY'],
    passes.map(({ id, type, user, description, expires_at, issued_by }) => [
      id,
      type,
      user ?? '',
      description,
      expires_at ?? '',
      describeIssuer(issued_by),
    ]),
  );
  if (passes.some(({ type }) => type === 'invite'))
    screen.note('To revoke an invite or a token, run `kith tokens:revoke ID`');
}

/** Repeated requests report no change. */
export function showAccessChange(screen: Screen, change: AccessChange | undefined, origin: Origin): void {
  if (change === undefined) return;
  if (change.ended.length > 0) screen.note(`Revoked ${namePasses(change.ended)}`);
  for (const { message, hint } of describeRemaining(change, origin)) screen.warn(`${message}\n${hint}`);
}

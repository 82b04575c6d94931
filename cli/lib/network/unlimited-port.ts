import { outsideText } from '../../../src/api/routing/published-port-text.ts';
import type { PublishedPortResource } from '../../../src/api/routing/published-port.ts';
import { FORMAT_WITH_SAFE_DEFAULTS } from '../../../src/ledger/format.ts';
import { rangeText } from '../../../src/ledger/published-ports/port-range.ts';
import { EVERYONE, type PortRange } from '../../../src/ledger/published-ports/published-types.ts';
import type { Client } from '../api/client.ts';
import { findOlderPeer } from '../dynos/privilege-settings.ts';
import { CliError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';

/** A port that is open already may be limited, since that closes it on the upgraded hosts. */
export async function mustBeAbleToLimit(
  api: Client,
  range: PortRange,
  allow: string | undefined,
): Promise<void> {
  if (allow === undefined || allow === EVERYONE) return;
  const older = await findOlderPeer(api, FORMAT_WITH_SAFE_DEFAULTS);
  if (older === undefined) return;
  const open = await api.get('/kith/published-ports');
  if (
    open.some(
      ({ protocol, port, count }) =>
        protocol === range.protocol && port === range.first && count >= range.count,
    )
  )
    return;
  throw new CliError(
    `Cannot publish ${rangeText(range)}: "${older}" runs an older agent, which would open it to everyone`,
    { hint: 'Upgrade that host first: see `kith help upgrade`' },
  );
}

/** An agent from before Kith 0.25 ignores `allow` in the request. */
export function warnIfUnlimited(
  screen: Context['screen'],
  port: PublishedPortResource,
  allow: string | undefined,
): void {
  if (port.admits === undefined && allow !== undefined && allow !== EVERYONE)
    screen.warn(
      `Port ${outsideText(port)} admits everyone, because this agent is too old to limit it. Run \`kith upgrade\`, and then repeat this command`,
    );
}

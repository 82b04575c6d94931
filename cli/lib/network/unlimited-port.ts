import { outsideText } from '../../../src/api/routing/published-port-text.ts';
import type { PublishedPortResource } from '../../../src/api/routing/published-port.ts';
import { EVERYONE } from '../../../src/ledger/published-ports/published-types.ts';
import type { Context } from '../line/context.ts';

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

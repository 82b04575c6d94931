import { ENGINES } from '../../../../../src/lib/databases/engines.ts';
import { setTimeout as sleep } from 'node:timers/promises';
import type { PeerRef } from '../../../../../src/api/peer-names.ts';
import type { ServerStatus } from '../../../../../src/api/servers/status-types.ts';
import {
  isOpen,
  mayReturnUnaided,
  overruledHost,
  planSwitch,
} from '../../../../../src/api/servers/plan-switch.ts';
import type { Engine } from '../../../../../src/ledger/volumes/roles-types.ts';
import { CliError } from '../../../line/cli-error.ts';
import { confirmFlag, defineCommand, type Command } from '../../../line/command.ts';
import { confirm } from '../../../line/confirm.ts';
import { peerPath } from '../../../hosts/peers.ts';
import { COPY_MS } from '../../volumes.ts';
import { mustStatus, providerPath, mustUseOneServer } from './read-status.ts';
import { showStatus } from './show-status.ts';
import { APP_SERVER_FLAGS } from '../server-flags.ts';
import { FORCE_FLAG, sayEvidence } from '../../../hosts/say-evidence.ts';
import { consentOf } from '../../../../../src/api/hosts/evidence.ts';

/** A second apart, these outlast the doubt about a busy host. */
const LOOKS_MAX = 12;

/** Defines `pg:switch` and `redis:switch`. */
export function switchCommand(engine: Engine): Command {
  const { topic, provider } = ENGINES[engine];
  return defineCommand({
    flags: {
      peer: { value: 'NAME', summary: "host of the new primary (default: the follower's)" },
      confirm: confirmFlag('APP', 'name of the server app, to accept a loss of writes'),
      force: FORCE_FLAG,
      ...APP_SERVER_FLAGS,
    },
    details:
      'While the server is up, primary and follower swap roles, and nothing is lost. The chosen host becomes the home to which the primary returns, even if it already has the primary. While the server is down, the remaining copy becomes the primary: the command first says what may be lost, and asks you to confirm. Add-ons keep their URLs. Requires an admin.',
    examples: [`kith ${topic}:switch`, `kith ${topic}:switch --peer attic --confirm ${provider}`],
    async run({ api, screen, flags, world }) {
      const asked = flags.peer === undefined ? null : await api.get(peerPath(flags.peer));
      let status = await mustStatus(api, engine, flags.app);
      for (let looks = 1; looks < LOOKS_MAX && mayBeOnlyBusy(status, asked); looks += 1) {
        await sleep(world.pollMs);
        status = await mustStatus(api, engine, flags.app);
      }
      const { name } = status.app;
      if (flags.app !== undefined) await mustUseOneServer(api, engine, flags.app);
      const plan = planSwitch(status, asked);
      if (plan.tag === 'refuse') throw new CliError(plan.message, { hint: plan.hint });
      if (plan.tag === 'force') {
        const silent = overruledHost(status);
        if (silent !== null)
          await sayEvidence({ api, screen }, `/kith/peers/${silent.id}/evidence?step=takeover`, silent.name);
        screen.warn(`${name} is down. ${status.why_down}\n${plan.warning}`);
        await confirm(world, name, flags.confirm, `This goes on with the copy on ${plan.to.name}`);
      }
      // With the host named, a repeated request does not switch back.
      const body = { peer: plan.to.id, force: plan.tag === 'force', ...consentOf(flags.force) };
      const after = await screen.progress(`Making ${plan.to.name} the primary of ${screen.app(name)}`, () =>
        api.post(providerPath(status, 'actions/switch'), body, { timeoutMs: COPY_MS }),
      );
      showStatus(screen, after);
    },
  });
}

/** The chosen host has the primary, which may open again by itself. Without a chosen host, a wait could reverse a failover. */
function mayBeOnlyBusy(status: ServerStatus, asked: PeerRef | null): boolean {
  return asked?.id === status.primary.peer.id && !isOpen(status) && mayReturnUnaided(status);
}

import { setTimeout as sleep } from 'node:timers/promises';
import { describeTheft, theftNotes } from '../../../../src/api/hosts/describe-theft.ts';
import { recoverHost, volumesToRecover } from '../../../../src/api/hosts/recover-host.ts';
import type { TheftReportResource, TheftsResource } from '../../../../src/api/hosts/thefts.ts';
import { fingerprintOf } from '../../api/cluster-tls.ts';
import { orAbsent } from '../../api/or-absent.ts';
import { hasSavedToken, renewLogin } from '../../api/renew-login.ts';
import { requestRecovery, warnOfLosses } from '../../data/backups.ts';
import { ApiError, CliError } from '../../line/cli-error.ts';
import { confirm } from '../../line/confirm.ts';
import type { Context } from '../../line/context.ts';
import { peerPath } from '../peers.ts';
import { printExposed } from './print-exposed.ts';
import { sayEvidence } from '../say-evidence.ts';

type Asked = { readonly peer: string; readonly force: boolean };

const WAIT_MS = 5 * 60_000;
const POLL_MS = 500;

/** Ends the host's access first, because a recovery can take hours. */
export async function removeStolen(
  context: Context,
  asked: Asked,
  confirmed: string | undefined,
): Promise<void> {
  const { screen, world } = context;
  const known = await orAbsent(context.api.get(peerPath(asked.peer)));
  const name = known?.name ?? asked.peer;
  for (const volume of known?.volumes ?? []) await warnOfLosses(context, volume);
  if (known !== null) await sayEvidence(context, `/kith/peers/${known.id}/evidence?step=removal`);
  await confirm(world, name, confirmed, describeTheft(name));
  const report = await endAccess(context, asked, name);
  const { notes, failures } = await recoverHost(
    volumesToRecover(report.host),
    // A thief may have taken most of the hosts.
    (volume) => requestRecovery(context, volume, { peer: undefined, without_majority: true }),
    (error) => error instanceof ApiError,
  );
  // A database that is not recovered would hold the command up in vain.
  const thefts = await untilReplaced(context, failures.length > 0 ? 0 : WAIT_MS);
  if (screen.isJson) screen.json({ ...report, notes, secrets: thefts.secrets });
  else printExposed(screen, thefts);
  if (failures.length > 0) {
    throw new CliError(
      `"${name}" is removed, but not all of its data is back. ${failures.map(({ error }) => error.message).join('. ')}`,
      {
        hint: failures[0]?.error.hint ?? 'See `kith doctor`',
      },
    );
  }
  if (countUnreplaced(thefts) > 0) {
    throw new CliError(`"${name}" is removed, but Kith has not replaced all of its secrets yet`, {
      hint: 'Kith keeps trying. See what it waits for with `kith exposed`',
    });
  }
}

/** The caller's old token ends only once the new one is saved or shown. */
async function endAccess(context: Context, asked: Asked, name: string): Promise<TheftReportResource> {
  const { screen } = context;
  const before = await context.api.get('/kith/cluster');
  const first = await screen.progress(`Removing ${name}`, () => context.api.post('/kith/thefts', asked));
  const { host } = first;
  // A site must not replace the office's token or CA.
  const { token, ca_cert: ca } = context.site === null ? first : { token: null, ca_cert: null };
  const isSaved = context.site === null && hasSavedToken(context);
  if (token !== null && !isSaved)
    screen.warn(`Your token ends now. Set KITH_TOKEN to this new one: ${token}`);
  if (ca !== null && before.id !== null) await renewLogin(context, { id: before.id, ca, token });
  const second = token === null ? null : await context.api.post('/kith/thefts', { peer: host.id });
  const report = {
    ...first,
    token: isSaved ? null : token,
    ended: [...first.ended, ...(second?.ended ?? [])],
  };
  if (screen.isJson) return report;
  screen.lines(theftNotes(report));
  if (token !== null && isSaved)
    screen.line('This computer has a new login. If you push with Docker, run `kith container:login` again');
  if (ca !== null && ca !== before.ca_cert)
    screen.lines([
      'The cluster has a new CA. On other computers, run this with the address of a remaining host:',
      `  kith login HOST --fingerprint ${fingerprintOf(ca)}`,
    ]);
  return report;
}

function untilReplaced({ api, screen }: Context, withinMs: number): Promise<TheftsResource> {
  const deadline = performance.now() + withinMs;
  return screen.progress(
    'Replacing certificates and database passwords',
    async (update) => {
      for (;;) {
        const thefts = await api.get('/kith/thefts');
        if (countUnreplaced(thefts) === 0 || performance.now() >= deadline) return thefts;
        update(`${countUnreplaced(thefts)} left`);
        await sleep(POLL_MS);
      }
    },
    (thefts) => (countUnreplaced(thefts) === 0 ? 'done' : `${countUnreplaced(thefts)} left`),
  );
}

function countUnreplaced({ secrets }: TheftsResource): number {
  return secrets.filter(({ by }) => by === 'kith').length;
}

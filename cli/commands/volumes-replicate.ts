import type { VolumeResource } from '../../src/api/data/volume.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { awaitLiveCopy, liveCopyFacts, requestLiveCopy } from '../lib/data/live-copies.ts';
import { peerPath } from '../lib/hosts/peers.ts';
import type { Screen } from '../lib/print/screen.ts';
import { volumesPath } from '../lib/data/volumes.ts';
import { verifyLiveCopy } from '../lib/data/verification.ts';
import { FORCE_FLAG, sayEvidence } from '../lib/hosts/say-evidence.ts';
import { consentOf } from '../../src/api/hosts/evidence.ts';

export default defineCommand({
  ofApp: true,
  args: { name: { is: 'required', summary: 'name or id' } },
  flags: {
    peer: { value: 'NAME', summary: 'host for the copy (default: Kith chooses)' },
    failover: { value: 'MODE', summary: 'manual, or auto with three hosts (default: see `kith protection`)' },
    off: { kind: 'boolean', summary: 'stop copying and delete the copy' },
    verify: { kind: 'boolean', summary: 'read the volume and its copy now, and mend damaged files' },
    'no-wait': { kind: 'boolean', summary: 'return before the first copy or the verification is complete' },
    force: FORCE_FLAG,
  },
  details:
    'Copies the volume to another host while the app runs, and then sends its changes every few seconds. Applies to all volumes that are mounted together with it. Settings that you do not name stay as they are. With `--failover auto`, the copy takes over once the host has been silent for 30 seconds, and the dynos stop if their host is cut off for 25. `kith protection:reset` returns to the policy, which waits five minutes by default. A live copy is not a backup: it also copies deletions.',
  examples: [
    'kith volumes:replicate data -a notes',
    'kith volumes:replicate data --peer attic --failover auto -a notes',
    'kith volumes:replicate data --verify -a notes',
    'kith volumes:replicate data --off -a notes',
  ],
  async run(context) {
    const { api, screen, args, flags } = context;
    const { off, failover } = flags;
    if (flags.verify && (off || (flags.peer ?? failover) !== undefined))
      throw new UsageError('Use --verify without --off, --peer and --failover');
    if (flags.verify) return verifyLiveCopy(context, args.name, !flags['no-wait']);
    if (off && (flags.peer ?? failover) !== undefined)
      throw new UsageError('Use --off without --peer and --failover');
    if (failover !== undefined && failover !== 'auto' && failover !== 'manual')
      throw new UsageError(`Unknown failover mode "${failover}". Available modes: auto, manual`);
    const app = await context.app();
    const peer = flags.peer === undefined ? undefined : (await api.get(peerPath(flags.peer))).id;
    const known = await api.get(volumesPath(app));
    if (off || failover === 'manual')
      await sayEvidence(context, `${volumesPath(app, args.name)}/evidence?step=alone`);
    const { tied, ...named } = await requestLiveCopy(api, app, args.name, {
      enabled: !off,
      peer,
      failover,
      ...consentOf(flags.force),
    });
    const before = known.find(({ id }) => id === named.id)?.live_copy;
    const copy = named.live_copy;

    for (const { name, app: owner } of tied)
      screen.note(
        `This also applies to ${name} of ${screen.app(owner.name)}, because the volumes are mounted together`,
      );
    if (failover === 'auto')
      screen.note(`The dynos that mount ${named.name} stop if their host is cut off for 25 seconds`);

    const hasNoHost = copy?.state === 'waiting' && copy.problem !== null;
    // Scripts rely on a first request: when it returns, the copy has all earlier writes.
    const isFirstCopy =
      before?.inherited === true && ['waiting', 'copying', 'current'].includes(before.state);
    const since = isFirstCopy ? performance.now() : -Infinity;
    // This must succeed while the other hosts are down.
    const onlyEndsFailover =
      failover === 'manual' && peer === undefined && before !== undefined && !isFirstCopy;
    const volumes = [named, ...tied];
    if (!(off || flags['no-wait'] || hasNoHost || onlyEndsFailover)) {
      await screen.progress(
        `Copying ${screen.paintErr.cyan(named.name)} of ${screen.app(app)}`,
        async (update) => {
          for (const [at, volume] of volumes.entries())
            volumes[at] = await awaitLiveCopy(context, volume, peer, update, since);
        },
      );
    }
    const [volume = named, ...others] = volumes;
    if (screen.isJson) screen.json({ ...volume, tied: others });
    else show(screen, volume);
  },
});

function show(screen: Screen, volume: VolumeResource): void {
  const { name, app, peer, live_copy: copy } = volume;
  if (copy === undefined) return screen.line(`The live copy of ${name} is off`);
  screen.facts(liveCopyFacts(volume));
  if (copy.state === 'waiting' && copy.problem !== null)
    return screen.warn(`${name} has no live copy yet. Kith makes one as soon as another host can take it`);
  if (copy.age_seconds === null)
    screen.note(`The copy cannot take over yet. See \`kith volumes:info ${name} -a ${app.name}\``);
  else if (!copy.fails_over)
    screen.note(`If ${peer.name} dies, run \`kith volumes:recover ${name} -a ${app.name}\``);
}

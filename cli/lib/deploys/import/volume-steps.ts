import type { ImportResource } from '../../../../src/api/import.ts';
import { CliError } from '../../line/cli-error.ts';
import { dataParts, sharePart, unshare } from '../../../../src/deploys/setups/data-parts.ts';
import { volumesPath } from '../../data/volumes.ts';
import { targetOf } from '../setups/target.ts';
import { stepOf } from './part-steps.ts';
import { changesOf, fingerprint, type Move, type Step } from './move.ts';
import type { SourceApp, SourceShare } from './source.ts';
import { orAbsent } from '../../api/or-absent.ts';

/** The other apps that mount this app's volumes, or whose volumes it mounts. */
export function volumePartners({ id, shares = [] }: SourceApp): readonly SourceShare['app'][] {
  const apps = shares.flatMap(({ app, volume }) => [app, volume.app]).filter((app) => app.id !== id);
  return [...new Map(apps.map((app) => [app.id, app])).values()];
}

/** The import of a source's app. Any owner can write a record, so only those of this user and of admins count. */
export async function importOf({ context: { api } }: Move, id: string): Promise<ImportResource | undefined> {
  const { email } = await api.get('/account');
  return (await api.get('/kith/imports')).find(
    ({ source, author }) => source.id === id && (author === null || author === email),
  );
}

/** Volumes that are gone at the source are only unmounted, because another one may need the path. */
export function volumeSteps(move: Move): readonly Step[] {
  const { context, app, state } = move;
  const wanted = new Map(
    app.volumes.map(({ name, mount, links }) => [
      name,
      { mount: mount === null ? undefined : `${mount.type}:${mount.path}`, links: links && [...links] },
    ]),
  );
  const { set, removed } = changesOf(state.progress.marks, 'volume', wanted);
  const loose = set.filter(
    ([name, { mount }]) => mount === undefined && `volume:${name}` in state.progress.marks,
  );
  const unmounts = [...removed, ...loose.map(([name]) => name)].map((name) => ({
    title: `Unmount volume ${name}`,
    marks: { [`volume:${name}`]: null },
    run: () => orAbsent(context.api.patch(volumesPath(state.name, name), { mount: null })),
  }));
  const setUps = dataParts({ volumes: Object.fromEntries(wanted) }, {}).flatMap((part) =>
    stepOf(move, part, async () => ({ volumePeer: await volumeHost(move) })),
  );
  return [...unshareSteps(move), ...unmounts, ...setUps];
}

/** A dyno's volumes must share a host. */
async function volumeHost(move: Move): Promise<string | undefined> {
  const names = [move.state.name];
  for (const { id } of volumePartners(move.app)) {
    const partner = await importOf(move, id);
    if (partner !== undefined) names.push(partner.app.name);
  }
  for (const name of names) {
    const [first] = await move.context.api.get(volumesPath(name));
    if (first !== undefined) return first.peer.id;
  }
  return undefined;
}

export function shareSteps(move: Move): readonly Step[] {
  return changedShares(move).set.map(([place, share]) => ({
    title: `Mount volume ${share.volume.name} of ${share.volume.app.name} at ${place}`,
    marks: { [`share:${place}`]: fingerprint(share) },
    async run() {
      const { read_only, volume } = share;
      const owner = await importOf(move, volume.app.id);
      if (owner === undefined)
        throw new CliError(`A volume of "${volume.app.name}" is not here`, { hint: 'Import that app first' });
      const part = sharePart({ volume: `${owner.app.name}/${volume.name}`, mount: place, read_only });
      await part.set(targetOf(move.context, move.state.name));
    },
  }));
}

function unshareSteps(move: Move): readonly Step[] {
  return changedShares(move).removed.map((place) => ({
    title: `Unmount ${place}`,
    marks: { [`share:${place}`]: null },
    run: () => unshare({ api: move.context.api, app: move.state.name }, place),
  }));
}

/** By `TYPE:PATH`. */
function changedShares({ app, state }: Move): ReturnType<typeof changesOf<SourceShare>> {
  const mounted = (app.shares ?? []).filter((share) => share.app.id === app.id);
  return changesOf(
    state.progress.marks,
    'share',
    new Map(mounted.map((each) => [`${each.type}:${each.path}`, each])),
  );
}

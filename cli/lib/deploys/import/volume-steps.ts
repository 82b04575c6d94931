import type { ImportResource } from '../../../../src/api/import.ts';
import { CliError } from '../../line/cli-error.ts';
import { readShares, sharesPath, volumesPath } from '../../data/volumes.ts';
import { ifChanged } from './app-steps.ts';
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
  const wanted = new Map(app.volumes.map(({ name, mount }) => [name, mount]));
  const unmounts = changesOf(state.progress.marks, 'volume', wanted).removed.map((name) => ({
    title: `Unmount volume ${name}`,
    marks: { [`volume:${name}`]: null },
    run: () => orAbsent(context.api.patch(volumesPath(state.name, name), { mount: null })),
  }));
  const setUps = app.volumes.flatMap(({ name, mount, links }) =>
    ifChanged(move, `volume:${name}`, links === undefined ? mount : { mount, links }, {
      title: `Set up volume ${name}`,
      async run() {
        const here =
          (await orAbsent(context.api.get(volumesPath(state.name, name)))) ??
          (await context.api.post(volumesPath(state.name), {
            name,
            peer: await volumeHost(move),
            ...(links && { links: [...links] }),
          }));
        const missing = links?.find((link) => here.links?.includes(link) !== true);
        if (missing !== undefined) {
          throw new CliError(
            `The volume "${name}" here lacks the link "${missing}", so the app would not find its database`,
            {
              hint: `Run \`kith volumes:destroy ${name} -a ${state.name}\`, and import again`,
            },
          );
        }
        await context.api.patch(volumesPath(state.name, name), { mount });
      },
    }),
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
      const { type, path, read_only, volume } = share;
      const owner = await importOf(move, volume.app.id);
      if (owner === undefined)
        throw new CliError(`A volume of "${volume.app.name}" is not here`, { hint: 'Import that app first' });
      await unshare(move, place);
      const body = { app: move.state.name, type, path, read_only };
      await move.context.api.post(`${volumesPath(owner.app.name, volume.name)}/shares`, body);
    },
  }));
}

function unshareSteps(move: Move): readonly Step[] {
  return changedShares(move).removed.map((place) => ({
    title: `Unmount ${place}`,
    marks: { [`share:${place}`]: null },
    run: () => unshare(move, place),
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

async function unshare({ context: { api }, state }: Move, place: string): Promise<void> {
  for (const { id, app, type, path } of await readShares(api, state.name))
    if (app.name === state.name && `${type}:${path}` === place) await api.delete(sharesPath(state.name, id));
}

import type { BodyOf } from '../../../src/api/endpoint.ts';
import { forgottenMounts } from '../../../src/ledger/folders/forgotten-mounts.ts';
import { howToFill } from '../../../src/data/backups/folder-rules.ts';
import { folderEndpoints } from '../../../src/api/endpoints/kith-folders.ts';
import { folderResource, type FolderResource } from '../../../src/api/data/folder.ts';
import { peerRef } from '../../../src/api/peer-names.ts';
import { notFound, PlatformError } from '../../../src/errors.ts';
import { emptyWarnings, mustAllHave, onlyHosts, type HostCheck } from '../../../src/api/data/folder-hosts.ts';
import { mustFindFolder } from '../../../src/dynos/folders/mount-rules.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { FolderCheck } from '../../../src/interfaces/host-folders.ts';
import { created, ok, type ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { peerNamed } from './backup-schedules.ts';
import { chooseBackups, forgetMount, restoreFolder, showProgress } from './folder-backups.ts';
import { runsPreviousRelease } from '../../../src/previous-release.ts';

/** How long a response waits for the hosts to report a new folder. */
const SETTLE_MS = 10_000;

export const folderRoutes = [
  route(folderEndpoints.list, list),
  route(folderEndpoints.check, async (request, { path }) => {
    const checks = await checkOn(request, ableHosts(request, 'dynos'), path);
    return ok(checks.map(({ peer, state, share, empty }) => ({ peer, state, share, empty })));
  }),
  route(folderEndpoints.add, add),
  route(folderEndpoints.update, chooseBackups),
  route(folderEndpoints.forgetMount, forgetMount),
  route(folderEndpoints.restore, restoreFolder),
  route(folderEndpoints.progress, showProgress),
  route(folderEndpoints.remove, (request) => remove(request, null)),
  route(folderEndpoints.removeHost, (request) => remove(request, peerNamed(request, request.param('peer')))),
];

function list(request: ApiRequest): Reply<readonly FolderResource[]> {
  const visible = new Set<string>(request.visibleApps().map(({ id }) => id));
  const folders = [...request.view().folders.keys()]
    .map((name) => present(request, name))
    .map((folder) => ({ ...folder, apps: folder.apps.filter(({ id }) => visible.has(id)) }));
  return ok(folders.filter(({ apps }) => apps.length > 0 || request.caller.role === 'admin'));
}

async function add(
  request: ApiRequest,
  { name, path, peers = [] }: BodyOf<typeof folderEndpoints.add>,
): Promise<Reply<FolderResource>> {
  const able = ableHosts(request, 'backups');
  const unable = peers.find((peer) => !able.includes(peerNamed(request, peer)));
  if (unable !== undefined || able.length === 0) {
    const found = unable === undefined ? 'there is none' : `"${unable}" is not one`;
    throw new PlatformError('conflict', `A folder needs a running host with a current Kith, and ${found}`, {
      hint: 'See `kith peers`',
    });
  }
  const named = peers.map((peer) => peerNamed(request, peer));
  const checks =
    named.length > 0
      ? await checkOn(request, named, path)
      : onlyHosts(await checkOn(request, able, path), path);
  const others = [...(request.view().folders.get(name) ?? [])].filter(([host]) =>
    checks.every(({ peer }) => peer.id !== host),
  );
  mustAllHave(
    checks,
    path,
    others.map(([, place]) => place),
  );
  const fill = howToFill(request.view(), name);
  const waits = ({ peer, empty }: HostCheck): boolean =>
    fill !== null &&
    (empty ||
      request
        .view()
        .folders.get(name)
        ?.get(peer.id as PeerId)?.isUnfilled === true);
  const forgotten = forgottenMounts(request.view(), name);
  for (const check of checks) {
    const place = check.place && {
      ...check.place,
      ...(forgotten.length > 0 && { forgottenMounts: forgotten }),
      ...(waits(check) && { isUnfilled: true as const }),
    };
    await request.command({ type: 'folder.set', name, host: check.peer.id as PeerId, place });
  }
  const isSettled = (): boolean =>
    present(request, name).hosts.every(
      ({ peer, state }) =>
        state === 'ready' || state === 'unfilled' || others.some(([host]) => host === peer.id),
    );
  await request.api.localPeer.when(isSettled, { withinMs: SETTLE_MS, signal: request.api.closing });
  const waiting = `Backups have files for "${name}", so its apps wait until you ${fill}. To go on without those files, run \`kith folders:add ${name} --no-backup\``;
  const warnings = [...emptyWarnings(checks, path), ...(checks.some(waits) ? [waiting] : [])];
  return created({ ...present(request, name), warnings });
}

async function remove(request: ApiRequest, only: PeerId | null): Promise<Reply<FolderResource>> {
  const name = request.param('folder');
  const hosts = [...mustFindFolder(request.view(), name).keys()].filter(
    (host) => only === null || host === only,
  );
  const before = present(request, name);
  if (hosts.length === 0)
    throw notFound('folder', `That host does not have the folder "${name}"`, 'See `kith folders`');
  const [app] = before.apps;
  const isLast = before.hosts.every(({ peer }) => hosts.includes(peer.id as PeerId));
  if (app !== undefined && isLast) {
    throw new PlatformError(
      'conflict',
      `Cannot remove the folder "${name}": the app "${app.name}" mounts it`,
      {
        hint: `See \`kith ps:settings -a ${app.name}\``,
      },
    );
  }
  if (isLast && before.backups) await request.command({ type: 'folder.backups', name, isOn: false });
  for (const host of hosts) await request.command({ type: 'folder.set', name, host, place: null });
  return ok(before);
}

function checkOn(request: ApiRequest, hosts: readonly PeerId[], path: string): Promise<readonly HostCheck[]> {
  const check = async (host: PeerId): Promise<HostCheck> => {
    const {
      state,
      place = null,
      share = null,
      isEmpty = false,
    } = await request.api.localPeer
      .checkFolder(host, path)
      .catch((): FolderCheck => ({ state: 'unreachable' }));
    return { peer: peerRef(request.view(), host), state, place, share, empty: isEmpty };
  };
  return Promise.all(hosts.map(check));
}

function ableHosts({ api }: ApiRequest, use: 'dynos' | 'backups'): readonly PeerId[] {
  return api.localPeer
    .peers()
    .filter(({ verdict, facts }) => verdict === 'alive' && facts !== null)
    .filter((host) => host.facts?.runtime === 'docker' || (use === 'backups' && !runsPreviousRelease(host)))
    .map(({ peer }) => peer);
}

function present(request: ApiRequest, name: string): FolderResource {
  return folderResource(request.view(), request.peers(), name);
}

import type { BodyAt } from '../../api/client.ts';
import { PlatformError } from '../../errors.ts';
import { shellQuote } from '../../lib/text/shell-quote.ts';
import { appPath, kithPath, unless } from './api-calls.ts';
import type { KithField, KithFields } from './kith-fields.ts';
import type { Part, Secrets, Target } from './setup-types.ts';

type Backup = KithField<'backups'>[number];

/** A mount waits while the volume takes over the files of a running dyno. */
const MOUNT_MS = 6 * 3_600_000;

export function dataParts(kith: KithFields, secrets: Secrets): readonly Part[] {
  const volumes = Object.entries(kith.volumes ?? {});
  return [
    ...volumes.map(([name, volume]) => volumePart(name, volume, kith)),
    ...(kith.shares ?? []).map(sharePart),
    ...volumes.flatMap(([name, { replicate }]) => (replicate === undefined ? [] : copyPart(name, replicate))),
    ...(kith.backups ?? []).map((backup) => backupPart(backup, secrets)),
  ];
}

function volumePath(app: string, name: string): `/kith/apps/${string}/volumes/${string}` {
  return `${kithPath(app)}/volumes/${encodeURIComponent(name)}`;
}

function placeOf(mount: string): { readonly type: string; readonly path: string } {
  const [type = '', path = ''] = mount.split(/:(.*)/s);
  return { type, path };
}

function volumePart(name: string, { mount, links }: KithField<'volumes'>[string], kith: KithFields): Part {
  return {
    key: `volume:${name}`,
    title: `volume ${name}`,
    value: { mount, links },
    ...(mount !== undefined && { shown: mount }),
    isPartial: true,
    isVital: true,
    async set(target) {
      const { api, app } = target;
      const volume =
        (await unless([404], api.get(volumePath(app, name)))) ??
        (await api.post(`${kithPath(app)}/volumes`, {
          name,
          links,
          peer: await hostFor(target, kith, mount),
        }));
      const missing = links?.find((link) => volume.links?.includes(link) !== true);
      if (missing !== undefined)
        throw new PlatformError(
          'conflict',
          `The volume "${name}" here lacks the link "${missing}", so the app would not find its database`,
          { hint: `If it holds no data, run \`kith volumes:destroy ${name} -a ${app}\`, and try again` },
        );
      if (mount === undefined) return volume;
      return api.patch(volumePath(app, name), { mount: placeOf(mount) }, { timeoutMs: MOUNT_MS });
    },
  };
}

/** A dyno's volumes must be on one host, and on the one that it is pinned to. */
async function hostFor(
  { api, app, volumePeer }: Target,
  { pins, shares = [] }: KithFields,
  mount = '',
): Promise<string | undefined> {
  if (volumePeer !== undefined) return volumePeer;
  const pinned = pins?.[placeOf(mount).type]?.peer;
  const peers = pinned === undefined ? [] : await api.get('/kith/peers');
  if (peers.some(({ name }) => name === pinned)) return pinned;
  const partners = shares.flatMap(({ volume }) => volume.split('/').slice(0, -1));
  for (const name of [app, ...partners]) {
    const [first] = (await unless([403, 404], api.get(`${kithPath(name)}/volumes`))) ?? [];
    if (first !== undefined) return first.peer.id;
  }
  return undefined;
}

function copyPart(name: string, failover: 'auto' | 'manual'): Part {
  return {
    key: `live copy:${name}`,
    title: `live copy of volume ${name}`,
    value: failover,
    shown: `${failover} failover`,
    stage: 'after',
    removal: `volumes:replicate ${name} --off`,
    set: ({ api, app }) => api.put(`${volumePath(app, name)}/live-copy`, { enabled: true, failover }),
  };
}

export function sharePart({ volume, mount, read_only = false }: KithField<'shares'>[number]): Part {
  const [name = '', owner] = volume.split('/').toReversed();
  return {
    key: `share:${mount}`,
    title: `shared volume at ${mount}`,
    value: { volume, read_only },
    shown: `${volume}${read_only ? ', read-only' : ''}`,
    isVital: true,
    ...(owner !== undefined && { consent: 'apps' }),
    // Replacing takes two steps. After a refusal of the second, the dynos would write to a disk that does not last.
    obstacle: (present) =>
      present === undefined || (present as { readonly volume: string }).volume === volume
        ? null
        : `Another volume is there. To replace it, first run \`kith volumes:unshare ${shellQuote(mount)} -a APP\``,
    async set(target, present) {
      const { api, app } = target;
      const from = volumePath(owner ?? app, name);
      // The old mount ends only if the new volume exists.
      await api.get(from);
      if (present === undefined) await unshare(target, mount);
      return api.post(`${from}/shares`, { app, ...placeOf(mount), read_only }, { timeoutMs: MOUNT_MS });
    },
  };
}

export async function unshare({ api, app }: Pick<Target, 'api' | 'app'>, mount: string): Promise<void> {
  for (const { id, app: user, type, path } of await api.get(`${kithPath(app)}/volume-shares`))
    if (user.name === app && `${type}:${path}` === mount)
      await api.delete(`${kithPath(app)}/volume-shares/${id}`);
}

function backupPart(backup: Backup, secrets: Secrets): Part {
  const { volume, database = '', to, at, time_zone, keep, engine } = backup;
  const what = volume === undefined ? `database ${database}` : `volume ${volume}`;
  const value = { at, time_zone, keep, engine };
  const words = [at && `at "${at}"`, time_zone, keep && `keep ${keep}`, engine].filter(Boolean);
  const target = targetOf(to, secrets);
  return {
    key: `backup:${what} ${to}`,
    title: `backups of ${what} to ${to}`,
    value,
    ...(words.length > 0 && { shown: words.join(', ') }),
    isPartial: true,
    stage: 'after',
    consent: 'backups',
    obstacle(present) {
      const before = present as typeof value | undefined;
      if (keep !== undefined && keep < (before?.keep ?? 0))
        return `Keeping fewer would delete backups. To do so, run \`kith backups:schedule ${what} --to ${shellQuote(to)} --keep ${keep} -a APP\``;
      const needs = [
        target === null && 'AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY',
        before === undefined && target?.type !== 'peer' && !secrets.passphrase && 'KITH_BACKUP_PASSPHRASE',
      ].filter((each) => each !== false);
      return needs.length === 0
        ? null
        : `Run \`kith apps:setup -a APP --allow backups\` with ${needs.join(', ')} in the environment`;
    },
    async set({ api, app }, present) {
      if (target === null) throw new PlatformError('invalid_params', 'No access key for the bucket');
      const attachments = volume === undefined ? await api.get(`${appPath(app)}/addon-attachments`) : [];
      const addon = attachments.find(({ name }) => name === database)?.addon.id ?? database;
      const { notes } = await api.post('/kith/backup-schedules', {
        subject: { type: volume === undefined ? 'database' : 'volume', app, name: volume ?? addon },
        target,
        cron: at,
        time_zone,
        keep,
        keeps_backups: true,
        engine: engine ?? 'auto',
        passphrase: present === undefined && target.type !== 'peer' ? secrets.passphrase : undefined,
      });
      return { warnings: notes };
    },
  };
}

/** Null for a bucket whose keys are not known. */
function targetOf(
  to: string,
  { bucket }: Secrets,
): BodyAt<'POST', '/kith/backup-schedules'>['target'] | null {
  if (/^https?:\/\//.test(to)) return bucket === undefined ? null : { type: 's3', url: to, ...bucket };
  const [peer = '', rest] = to.split(/:(.*)/s);
  if (rest === undefined) return { type: 'peer', peer };
  return rest.startsWith('/') ? { type: 'directory', peer, path: rest } : { type: 'site', site: rest };
}

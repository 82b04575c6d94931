import {
  hostsLike,
  type FolderCheckResource,
  type FolderResource,
} from '../../../../../src/api/data/folder.ts';
import { suitedHosts } from '../../../../../src/api/entry-needs.ts';
import type { PeerResource } from '../../../../../src/api/hosts/peer.ts';
import { describeChecks } from '../../../../../src/api/data/folder-hosts.ts';
import { privilegesOf } from '../../../../../src/ledger/containers/privileges.ts';
import { addFolder } from '../../../data/folders.ts';
import { CliError } from '../../../line/cli-error.ts';
import type { Context } from '../../../line/context.ts';
import { shortName } from '../../../../../src/lib/names/short-name.ts';
import type { ServicePlan } from '../plan/plan-types.ts';
import type { Change, UpOptions } from './change.ts';
import type { Placed } from './storage.ts';

type Known = {
  readonly name: string;
  readonly paths: readonly string[];
  readonly hosts: readonly string[];
  readonly apps: readonly string[];
};
type Survey = {
  readonly context: Pick<Context, 'api' | 'screen'>;
  /** Includes those that earlier services of this run will add. */
  readonly known: Known[];
  readonly checks: Map<string, readonly FolderCheckResource[]>;
  readonly problems: Set<string>;
};

/**
 * Replaces the paths of host folders by their names, with the steps that add unknown ones. New volumes of a service go
 * to a host that has its folders.
 * @throws CliError if a host lacks a folder
 */
export async function withHostFolders(
  context: Survey['context'],
  services: readonly Placed[],
  peers: readonly PeerResource[],
  options: UpOptions,
): Promise<readonly (Placed & { readonly folderChanges?: readonly Change[] })[]> {
  if (services.every((each) => wantedBy(each).length === 0)) return services;
  const folders = await context.api.get('/kith/folders');
  const known = folders.map((folder) => knownOf(folder, peers));
  const survey: Survey = { context, known, checks: new Map(), problems: new Set() };
  const asked = peers.find(({ id }) => id === options.peer)?.name ?? options.peer;
  const done = [];
  for (const each of services) {
    const wanted = services.filter(({ service }) => each.circle.includes(service.service)).flatMap(wantedBy);
    if (wanted.length === 0) {
      done.push(each);
      continue;
    }
    const home = each.stored ?? each.pinned ?? asked ?? (await bestHost(survey, wanted, peers, options));
    done.push({ ...each, pinned: each.pinned ?? home, ...(await nameFolders(survey, each.service, home)) });
  }
  if (survey.problems.size === 0) return done;
  const problems = [...survey.problems].join('; ');
  const hint =
    'Mount or create each folder on its host, or choose another host with --peer. A single file must exist on this computer. For a volume instead, a Compose file can set x-kith.folders to {/PATH/IN/CONTAINER: false}. `kith compose:up --missing-as-volumes` does that for each writable folder that no host has';
  if (options.isDryRun !== true) throw new CliError(`${problems}. Nothing was changed`, { hint });
  context.screen.warn(`${problems}. ${hint}`);
  return done;
}

async function nameFolders(
  survey: Survey,
  service: ServicePlan,
  home: string,
): Promise<{ readonly service: ServicePlan; readonly folderChanges: readonly Change[] }> {
  const folderChanges: Change[] = [];
  const names = new Map<string, string>();
  for (const wanted of wantedBy({ service })) {
    if (knownFor(survey, wanted, service.app, home) === undefined)
      folderChanges.push(...(await planFolder(survey, wanted, home)));
    names.set(wanted, knownFor(survey, wanted, service.app, home)?.name ?? wanted);
  }
  const privileges = service.privileges.map((each) =>
    each.kind === 'folder' ? { ...each, name: names.get(each.name) ?? each.name } : each,
  );
  return { service: { ...service, privileges }, folderChanges };
}

/** An app keeps its folder, because the same path on another host may have other files. */
function knownFor(survey: Survey, wanted: string, app: string, home: string): Known | undefined {
  const all = matching(survey, wanted);
  return all.find(({ apps }) => apps.includes(app)) ?? all.find(({ hosts }) => hosts.includes(home));
}

async function planFolder(survey: Survey, path: string, home: string): Promise<readonly Change[]> {
  const checks = await checksOf(survey, path);
  const own = checks.find(({ peer }) => peer.name === home);
  const isBare = own?.empty === true && own.share === null && checks.some(({ share }) => share !== null);
  if (own?.state !== 'ready' || isBare) {
    survey.problems.add(
      own === undefined
        ? `"${home}" has no folder "${path}"`
        : describeChecks([isBare ? { ...own, state: 'unmounted' } : own], path),
    );
    return [];
  }
  const taken = new Set(survey.known.map(({ name }) => name));
  let name = shortName(path);
  for (let count = 2; taken.has(name); count += 1) name = `${shortName(path)}-${count}`;
  const peers = hostsLike(checks, own).map(({ peer }) => peer.name);
  survey.known.push({ name, paths: [path], hosts: peers, apps: [] });
  const text = `add ${path} on ${peers.join(', ')} as the host folder ${name}, which has no backups until you run \`kith folders:add ${name} --backup\``;
  return [{ text, apply: () => addFolder(survey.context, { name, path, peers }) }];
}

/** The host with the most of these folders. One with files beats an empty one, which may be a bare mount point. */
async function bestHost(
  survey: Survey,
  wanted: readonly string[],
  peers: readonly PeerResource[],
  { needs }: UpOptions,
): Promise<string> {
  const having: string[] = [];
  const filled: string[] = [];
  for (const each of new Set(wanted)) {
    const known = matching(survey, each).flatMap(({ hosts }) => hosts);
    const ready =
      known.length > 0 ? [] : (await checksOf(survey, each)).filter(({ state }) => state === 'ready');
    having.push(...new Set(known), ...ready.map(({ peer }) => peer.name));
    filled.push(...ready.filter(({ empty, share }) => !empty || share !== null).map(({ peer }) => peer.name));
  }
  const count = (names: readonly string[], { name }: PeerResource): number =>
    names.filter((each) => each === name).length;
  const fitness = ({ runtime, state, draining, self }: PeerResource): number =>
    runtime === 'docker' && state === 'alive' && !draining ? 1 + Number(self) : 0;
  const byFolders = (a: PeerResource, b: PeerResource): number =>
    count(having, b) - count(having, a) || count(filled, b) - count(filled, a);
  const equals = peers.filter((host) => peers.every((other) => byFolders(host, other) <= 0));
  const suited = needs === undefined ? [] : suitedHosts(needs, equals);
  const [best] = (suited.length > 0 ? suited : equals).toSorted((a, b) => fitness(b) - fitness(a));
  return best?.name ?? '';
}

async function checksOf({ context, checks }: Survey, path: string): Promise<readonly FolderCheckResource[]> {
  if (path.startsWith('/') && !checks.has(path))
    checks.set(path, await context.api.post('/kith/folder-checks', { path }));
  return checks.get(path) ?? [];
}

function matching({ known }: Survey, wanted: string): readonly Known[] {
  return known.filter(({ name, paths }) => name === wanted || paths.includes(wanted));
}

function wantedBy({ service }: Pick<Placed, 'service'>): readonly string[] {
  return privilegesOf(service, 'folder').map(({ name }) => name);
}

/** A host without Docker has a folder only for its backups. */
function knownOf({ name, hosts: all, apps }: FolderResource, peers: readonly PeerResource[]): Known {
  const hosts = all.filter(({ peer }) => peers.find(({ id }) => id === peer.id)?.runtime !== 'process');
  return {
    name,
    paths: hosts.map(({ path }) => path),
    hosts: hosts.map(({ peer }) => peer.name),
    apps: apps.map((app) => app.name),
  };
}

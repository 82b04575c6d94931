import type { VolumeResource } from '../../../src/api/data/volume.ts';
import { allAlive } from '../check.ts';
import { seconds } from '../databases/verdict.ts';
import type { LabHost } from '../host.ts';
import { Lab } from '../lab.ts';
import { addAddress, soleHolder } from '../laptop/floating.ts';
import { print, type PlayOptions } from '../share-rounds.ts';
import { until } from '../until.ts';
import { ADDRESS, Home, HTTPS_PORT, type Program } from './home.ts';
import { dns } from './programs/dns.ts';
import { gitea } from './programs/gitea.ts';
import { media } from './programs/media.ts';
import { mqtt } from './programs/mqtt.ts';
import { site } from './programs/site.ts';
import { sync } from './programs/sync.ts';

type Entry = {
  readonly name: string;
  readonly project: string;
  readonly hosts: number;
  readonly round: Program & { readonly isFinal?: true };
};

const HOSTS = 2;
/** Syncthing takes minutes to give up a connection to a silent host. */
const WITHIN_MS = 420_000;
/** Mosquitto saves its messages a little later. */
const SAVE_MS = 5_000;

export const HOMELAB_ROUNDS: readonly Entry[] = Object.entries({ dns, mqtt, media, gitea, sync, site }).map(
  ([project, round]) => ({ name: `homelab-${project}`, project, hosts: HOSTS, round }),
);

/** Installs the programs in one cluster, and uses them while each host in turn is dead. @returns how many failed */
export async function playHomelab(entries: readonly Entry[], { seed, logs }: PlayOptions): Promise<number> {
  if (entries.length === 0) return 0;
  const env = { KITH_HTTPS: String(HTTPS_PORT) };
  await using lab = await Lab.open({
    hosts: HOSTS,
    seed,
    env,
    hasDocker: true,
    isBare: true,
  });
  const home = new Home(lab);
  await using clients = home.clients;
  if (logs !== undefined) clients.defer(() => lab.saveLogs(logs));
  const sound = new Set(entries);
  const marks: string[] = [];
  const attempt = async (
    entry: Entry,
    what: string,
    work: (entry: Entry) => Promise<unknown>,
  ): Promise<void> => {
    const since = performance.now();
    try {
      await work(entry);
      print(true, `${entry.name}: ${what} after ${seconds(performance.now() - since)}`, []);
    } catch (error) {
      sound.delete(entry);
      print(false, `${entry.name}: ${what}`, [String(error)]);
    }
  };
  const forAll = (what: string, work: (entry: Entry) => Promise<unknown>): Promise<unknown> =>
    Promise.all([...sound].map((entry) => attempt(entry, what, work)));
  const use = ({ round }: Entry): Promise<boolean> =>
    until('it to work', () => round.use(home, marks).then(() => true), 1_000, WITHIN_MS);

  await furnish(home);
  for (const entry of entries)
    await attempt(entry, 'installed', () => home.install(entry.project, entry.round));
  marks.push('at-first');
  await forAll('works', use);
  for (const host of lab.hosts) {
    const [other = host] = lab.others(host);
    await lab.hold(SAVE_MS);
    await forAll('has its copies', ({ round }) => copied(other, round));
    await soleHolder(lab.hosts, ADDRESS);
    await lab.cutPower(host);
    marks.push(`without-${host.name}`);
    await forAll(`works without ${host.name}`, (entry) => recover(other, entry.round).then(() => use(entry)));
    await lab.restorePower(host);
    await home.mountNas(host);
    await allAlive(lab.hosts);
  }
  marks.push('at-last');
  await forAll('works with both hosts again', use);
  return entries.length - sound.size;
}

async function furnish(home: Home): Promise<void> {
  const { lab } = home;
  await addAddress(lab, ADDRESS);
  for (const host of lab.hosts) await home.mountNas(host);
  await lab.first.kith(
    'folders:add',
    'media',
    home.mountPoint,
    ...lab.hosts.flatMap(({ name }) => ['--peer', name]),
  );
}

async function volumesOf(host: LabHost, { keeper }: Program): Promise<readonly VolumeResource[]> {
  return keeper === undefined ? [] : await host.api('GET', `/kith/apps/${keeper}/volumes`);
}

/** Waits for copies that hold everything written so far. */
async function copied(host: LabHost, program: Program): Promise<void> {
  const since = performance.now();
  const isNew = ({ live_copy: copy }: VolumeResource): boolean =>
    copy?.state === 'current' && (copy.age_seconds ?? Infinity) * 1_000 < performance.now() - since;
  await until('new copies', async () => (await volumesOf(host, program)).every(isNew), 1_000, WITHIN_MS);
}

/** Two hosts have no majority, so the owner promotes the copies. Kith refuses that until it misses the dead host. */
async function recover(survivor: LabHost, program: Program): Promise<void> {
  const app = program.keeper ?? '';
  for (const { name, peer } of await volumesOf(survivor, program))
    if (peer.id !== survivor.peer)
      await until(
        'the recovery',
        () => survivor.kith('volumes:recover', name, '-a', app, '--confirm', name),
        2_000,
      );
}

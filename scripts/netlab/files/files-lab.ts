import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { VolumeResource } from '../../../src/api/data/volume.ts';
import { FAILOVER_HOSTS_MIN } from '../../../src/api/survival/live-copy.ts';
import { inNetwork } from '../../lib/agent-process.ts';
import { builtLauncher } from '../../lib/built-kith.ts';
import { kith, must, run } from '../../lib/kith.ts';
import { Clients } from '../databases/clients.ts';
import type { Verdict } from '../databases/verdict.ts';
import { FaultLab } from '../fault-lab.ts';
import type { LabHost } from '../host.ts';
import { Lab, type LabOptions } from '../lab.ts';
import { monotonicMs } from '../laptop/plan.ts';
import { until } from '../until.ts';
import { APP_SOURCE, checkFolders, foldersOf, mustBeSound, type Checked } from './folders.ts';
import { APP, ROUTER } from './notes-session.ts';

/** With two hosts, `third` is the holder. */
export type Cast = { readonly writer: LabHost; readonly holder: LabHost; readonly third: LabHost };

/** `isTied` puts the files in a second volume. */
export type Contents = { readonly files: number; readonly databaseBytes: number; readonly isTied: boolean };

const FILE_BYTES = 4_096;
const CURRENT_SECONDS = 15;
const POLICY_MS = 240_000;
/** The large benchmark copies gigabytes. */
const COMMAND_MS = 1_800_000;

/** A lab with an app that keeps SQLite and files in a volume. */
export class FilesLab extends FaultLab {
  static async open(options: Pick<LabOptions, 'hosts' | 'seed' | 'usesRealDisk'>): Promise<FilesLab> {
    const lab = await Lab.open({ ...options, isBare: true, env: { KITH_LOG_LEVEL: 'debug' } });
    return new FilesLab(lab, new Clients('notes'));
  }

  /** A host that is on and, if possible, has not been struck. */
  get sound(): LabHost {
    return this.running.find((host) => !this.struck.has(host)) ?? this.running[0] ?? this.lab.first;
  }

  async deploy({ files, databaseBytes, isTied }: Contents, app: string = APP): Promise<void> {
    const { first } = this.lab;
    await first.api('POST', '/apps', { name: app });
    await first.api('PUT', `/apps/${app}/buildpack-installations`, { updates: [{ buildpack: 'procfile' }] });
    for (const name of isTied ? ['data', 'uploads'] : ['data']) {
      await this.#kithFor(app, 'volumes:create', name, '--peer', first.name);
      await this.#kithFor(app, 'volumes:mount', name, `web:/app/${name}`);
    }
    await this.#kithFor(app, 'routing:set', 'timeout=5m');
    await this.#kithFor(app, 'builds:create', '--source', APP_SOURCE);
    await this.#kithFor(app, 'ps:wait');
    await this.askApp(app, 'accounts', [databaseBytes]);
    await this.askApp(app, 'files', ['small', 0, files, FILE_BYTES]);
  }

  /** Waits until the cluster's policy has protected the volumes. */
  async untilProtected(): Promise<void> {
    // Until then, a copy from before the first contents would count as current.
    await this.lab.hold(CURRENT_SECONDS * 1_000);
    await this.ready(POLICY_MS);
    await this.kith('ps:wait');
  }

  /** Starts one writer on each host. Disposing the result stops them. */
  startWriters(pauseMs: number = 100): Disposable {
    const writers = new DisposableStack();
    for (const { name, network } of this.lab.hosts)
      writers.use(this.clients.add(network, [{ name, url: ROUTER, timeoutMs: null, pauseMs }]));
    return writers;
  }

  /** Runs a command of the app. */
  kith(...args: readonly string[]): Promise<string> {
    return this.#kithFor(APP, ...args);
  }

  async #kithFor(app: string, ...args: readonly string[]): Promise<string> {
    this.note(`kith ${args.join(' ')}`);
    const options = { program: builtLauncher(), withinMs: COMMAND_MS };
    return must(await kith(this.sound.dir, [...args, '-a', app], options)).stdout.trim();
  }

  /** Calls an action of `app/notes.py`. */
  ask<T>(action: string, ...args: readonly (string | number)[]): Promise<T> {
    return this.askApp(APP, action, args);
  }

  async askApp<T>(
    app: string,
    action: string,
    args: readonly (string | number)[],
    via: LabHost = this.sound,
  ): Promise<T> {
    const [command, ...front] = inNetwork(via.network, 'curl');
    const flags = ['-sS', '--fail-with-body', '--noproxy', '*', '-H', `Host: ${app}.localhost`];
    const { status, stdout, stderr } = await run(command, [
      ...front,
      ...flags,
      '-d',
      JSON.stringify(args),
      `${ROUTER}/${action}`,
    ]);
    if (status !== 0)
      throw new Error(`The app failed at /${action}: ${stderr.trim()} ${stdout.slice(0, 200)}`);
    return JSON.parse(stdout) as T;
  }

  volumes(host: LabHost = this.sound): Promise<readonly VolumeResource[]> {
    return host.api('GET', `/kith/apps/${APP}/volumes`);
  }

  /** Waits until all hosts agree that the volumes have a current copy, which takes over if it should. */
  ready(withinMs?: number): Promise<Cast> {
    const find = async (): Promise<Cast> => {
      const all = (await Promise.all(this.running.map((host) => this.volumes(host)))).flat();
      const writer = this.running.find(({ peer }) => all.every((each) => each.peer.id === peer));
      const holder = this.running.find(({ peer }) => all.every((each) => each.live_copy?.peer?.id === peer));
      const odd = all.find((each) => !isProtected(each, this.lab.hosts.length));
      if (writer === undefined || holder === undefined || odd !== undefined)
        throw new Error(
          odd ? JSON.stringify([odd.state, odd.peer.name, odd.live_copy]) : 'The hosts disagree',
        );
      return { writer, holder, third: this.lab.others(writer, holder)[0] ?? holder };
    };
    return until('a current live copy', find, 500, withinMs);
  }

  /** Waits for a new write through each of these hosts. */
  async written(hosts: readonly LabHost[] = this.running): Promise<void> {
    const since = monotonicMs();
    for (const { name } of hosts) await this.clients.written(name, since);
  }

  async servedBy(host: LabHost, withinMs?: number): Promise<void> {
    await until(
      `${host.name} to take the volumes`,
      async () =>
        (await this.volumes(host)).every(({ peer, state }) => peer.id === host.peer && state === 'ready'),
      250,
      withinMs,
    );
    await this.written([host]);
  }

  /** Throws if the copy that the app uses is damaged. */
  async check(): Promise<Verdict> {
    await this.written();
    mustBeSound('The volume', await this.ask<Checked>('check'));
    return this.clients.check({ network: this.sound.network, url: ROUTER });
  }

  /** The rows in each host's latest discarded copy. */
  async keptIds(): Promise<ReadonlySet<string>> {
    const volumes = await this.volumes();
    const lists = this.lab.hosts.map(async (host) => {
      const folders = volumes.flatMap(({ id }) => foldersOf(host, id, '.kept').slice(-1));
      if (folders.length < volumes.length) return [];
      const checked = await checkFolders(...folders);
      mustBeSound(`The kept copy on ${host.name}`, checked);
      return checked.ids;
    });
    return new Set((await Promise.all(lists)).flat());
  }

  override async saveLogs(to: string): Promise<void> {
    await super.saveLogs(to);
    const commands = [['volumes:info', 'data'], ['ps'], ['logs', '-n', '200', '--dyno', 'web']];
    const texts = await Promise.all(commands.map((args) => this.kith(...args).catch(String)));
    writeFileSync(join(to, 'app.log'), `${texts.join('\n\n')}\n`);
  }
}

function isProtected({ state, live_copy: copy }: VolumeResource, hosts: number): boolean {
  if (state !== 'ready' || copy?.state !== 'current' || copy.problem !== null) return false;
  return (copy.age_seconds ?? Infinity) <= CURRENT_SECONDS && (copy.fails_over || hosts < FAILOVER_HOSTS_MIN);
}

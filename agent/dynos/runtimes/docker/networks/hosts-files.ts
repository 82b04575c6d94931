import { mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { ContainerCreateOptions } from 'dockerode';
import type { GroupLinks } from '../../../../../src/interfaces/group-network.ts';
import { overwriteMounted } from '../../../../lib/files/overwrite-mounted.ts';
import { bind } from '../bind.ts';
import { splitExtraHost } from '../../../../../src/ledger/containers/extra-hosts.ts';

export type NamedDyno = GroupLinks['dynos'][number];

export type HostsFile = { readonly path: string; readonly isReadOnly: boolean };

/** Marks a file that its dyno may edit. The agent never writes to it again. */
const EDITABLE = '.editable';

/** The /etc/hosts of each dyno. */
export class HostsFiles {
  readonly #dir: string;
  /** By file name. Null for a file of the previous agent. */
  readonly #texts: Map<string, { readonly own: string; readonly apps: string } | null>;
  #apps = '';

  private constructor(dir: string, dynos: readonly string[]) {
    this.#dir = dir;
    this.#texts = new Map(dynos.map((dyno) => [dyno, null]));
  }

  /** @param dataDir the peer's data directory */
  static async open(dataDir: string): Promise<HostsFiles> {
    const dir = join(dataDir, 'docker', 'hosts');
    await mkdir(dir, { recursive: true, mode: 0o700 });
    return new HostsFiles(dir, await readdir(dir));
  }

  get isEmpty(): boolean {
    return this.#texts.size === 0;
  }

  has(dyno: string): boolean {
    return this.#texts.has(dyno);
  }

  /** Read-only, because the file is outside the dyno's disk limit. */
  fileOf(dyno: string): HostsFile {
    return { path: join(this.#dir, dyno), isReadOnly: true };
  }

  /** Applies to later writes. */
  setAppNames(names: readonly string[], address: string): void {
    this.#apps = names.map((name) => `${address}\t${name}\n`).join('');
  }

  /** Some images that run as root add lines to the file, as they can with Docker's own. */
  async writeEditable(named: NamedDyno): Promise<HostsFile> {
    await this.write(named, named.dyno + EDITABLE);
    return { path: join(this.#dir, named.dyno + EDITABLE), isReadOnly: false };
  }

  async write(named: NamedDyno, name: string = named.dyno): Promise<void> {
    const [own, apps] = [hostsText(named), this.#apps];
    const written = this.#texts.get(name);
    if (written?.own === own && written.apps === apps) return;
    await overwriteMounted(join(this.#dir, name), own + withoutOverridden(apps, named));
    this.#texts.set(name, { own, apps });
  }

  async removeOthers(isKept: (dyno: string) => boolean): Promise<void> {
    for (const name of this.#texts.keys()) {
      if (isKept(name.replace(EDITABLE, ''))) continue;
      await rm(join(this.#dir, name), { force: true });
      this.#texts.delete(name);
    }
  }
}

export function withHostsFile(
  options: ContainerCreateOptions,
  file: HostsFile | null,
): ContainerCreateOptions {
  if (file === null) return options;
  const { path, isReadOnly } = file;
  const Mounts = [...(options.HostConfig?.Mounts ?? []), bind(path, '/etc/hosts', isReadOnly)];
  return { ...options, HostConfig: { ...options.HostConfig, Mounts } };
}

function hostsText({ host, names, ownNames = 'dyno', extraHosts = [] }: NamedDyno): string {
  const extra = extraHosts.map(splitExtraHost);
  // musl compares names exactly, and URL parsers change them to lower case.
  const lines = [...extra, ...names.filter(({ name }) => !isOverridden(name, extraHosts))].flatMap(
    ({ name, address }) => [`${address}\t${name}`, `${address}\t${name.toLowerCase()}`],
  );
  const usual = ['127.0.0.1\tlocalhost', '::1\tlocalhost ip6-localhost ip6-loopback', `${host}\t${ownNames}`];
  return `${[...usual, ...new Set(lines)].join('\n')}\n`;
}

/** A lookup returns the addresses of all lines with the name. */
function isOverridden(name: string, extraHosts: readonly string[]): boolean {
  return extraHosts.some((entry) => splitExtraHost(entry).name.toLowerCase() === name.toLowerCase());
}

function withoutOverridden(lines: string, { extraHosts }: NamedDyno): string {
  if (extraHosts === undefined) return lines;
  return lines.replace(/^.*\t(.*)\n/gm, (line, name: string) => (isOverridden(name, extraHosts) ? '' : line));
}

import { existsSync } from 'node:fs';
import { realpath } from 'node:fs/promises';
import { availableParallelism, hostname, release } from 'node:os';
import { join } from 'node:path';
import type { HostSystem, SelfTestResource } from '../../../src/api/monitoring/self-test.ts';
import { mountOf, parseMounts } from '../../../src/dynos/folders/mount-table.ts';
import type { PeerFacts } from '../../../src/facts.ts';
import type { BackupTarget } from '../../../src/ledger/backups/backup-types.ts';
import type { View } from '../../../src/ledger/view.ts';
import { DASHBOARD_NAME } from '../../../src/lib/names/local-name.ts';
import { isScratchApp } from '../../../src/lib/names/scratch-app.ts';
import { parsePlace } from '../../../src/place.ts';
import { hostMiB } from '../../dynos/lib/host-memory.ts';
import { factsOf } from '../../dynos/runtimes/docker/engine-facts.ts';
import { connectEngine } from '../../lib/docker/engine.ts';
import { usesContainerdStore } from '../../lib/docker/image-folder.ts';
import { textOrEmpty } from '../../lib/files/text-or-empty.ts';
import type { SelfTestParts } from './parts.ts';

export async function describeRun(parts: SelfTestParts): Promise<Omit<SelfTestResource, 'id' | 'apps'>> {
  const { localPeer, localNames, loop } = parts;
  return {
    peer: localPeer.self,
    host: await systemOf(parts),
    ports: userPorts(loop.state.own),
    has_local_name: localNames.answers(DASHBOARD_NAME),
    private_names: [...new Set(privateNames(parts))],
  };
}

/** A host with ports 80 and 443 needs no other port for apps. */
export function userPorts({ addrs, webPorts }: PeerFacts): SelfTestResource['ports'] {
  const portOf = (address: string): number => parsePlace(address)?.port ?? 0;
  return { api: portOf(addrs.api), apps: webPorts.length > 0 ? webPorts : [portOf(addrs.http)] };
}

async function systemOf({ localPeer, loop, runtime, dir }: SelfTestParts): Promise<HostSystem> {
  const isDocker = runtime.kind === 'docker';
  const pageKiB = /^KernelPageSize:\s*(\d+)/m.exec(textOrEmpty('/proc/self/smaps'))?.[1];
  // An Engine that is down fails the steps, which then say so.
  const images = (await runtime.storage?.().catch(() => null))?.folder;
  return {
    kith: loop.state.own.version,
    node: process.versions.node,
    system: /^PRETTY_NAME="?([^"\n]+)/m.exec(textOrEmpty('/etc/os-release'))?.[1] ?? null,
    kernel: release(),
    arch: process.arch,
    page_bytes: pageKiB === undefined ? null : Number(pageKiB) * 1_024,
    cpus: availableParallelism(),
    memory_mib: hostMiB(),
    cgroups: existsSync('/sys/fs/cgroup/cgroup.controllers') ? 2 : 1,
    runtime: runtime.kind,
    engine: isDocker ? await engineOf().catch(() => null) : null,
    file_systems: {
      data: await fileSystemOf(dir.path),
      volumes: await fileSystemOf(join(dir.path, 'volumes')),
      images: images === undefined ? null : await fileSystemOf(images),
    },
    hosts: localPeer.peers().length,
  };
}

async function engineOf(): Promise<HostSystem['engine']> {
  const facts = await factsOf(await connectEngine());
  const { ServerVersion: version, Driver: driver = 'unknown' } = facts;
  return { version, image_store: usesContainerdStore(facts) ? `containerd (${driver})` : driver };
}

async function fileSystemOf(path: string): Promise<string | null> {
  // Only root may enter Docker's folder.
  const real = await realpath(path).catch(() => path);
  return mountOf(parseMounts(textOrEmpty('/proc/self/mountinfo')), real)?.fileSystem ?? null;
}

/** Every target of backups and rollback histories, also those that are no longer used. */
export function targetsIn({ backups, histories }: View, isUsedOnly: boolean): readonly BackupTarget[] {
  const schedules = backups.schedules.values().filter(({ isEnded }) => !isUsedOnly || !isEnded);
  const stores = histories.values().flatMap((history) => history.stores.slice(0, isUsedOnly ? 1 : Infinity));
  return [...schedules, ...stores].map(({ target }) => target);
}

/** Addresses, domains and paths have a form that the client recognizes. These are the words that have none. */
function* privateNames({ localPeer, dir }: SelfTestParts): Generator<string> {
  const view = localPeer.view();
  yield* [hostname(), view.clusterName, dir.path];
  for (const { name } of view.members.values()) yield name;
  for (const { facts } of localPeer.peers()) if (facts !== null) yield facts.name;
  for (const user of [...view.users.keys(), ...view.formerUsers.keys()]) yield* user.split('@');
  for (const { id, name } of view.apps.values()) if (!isScratchApp(id)) yield name;
  for (const { name } of view.sites?.links.values() ?? []) yield name;
  for (const { host, login } of view.registries) yield* [host.replace(/:\d+$/, ''), login?.username ?? ''];
  for (const target of targetsIn(view, false)) {
    if (target.type === 'directory') yield target.path;
    if (target.type !== 's3') continue;
    // The bucket's name is in the path, or begins the hostname.
    const { hostname: server, pathname } = new URL(target.url);
    yield* [target.keyId, server.split('.')[0] ?? '', ...pathname.split('/')];
  }
}

import { access, constants, mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { resolves } from '../../../../outside/resolves.ts';

export type Controller = 'memory' | 'pids' | 'cpu' | 'cpuacct';

/** For each controller, the parent directory of this peer's dyno cgroups. */
export type Hierarchies = {
  readonly version: 1 | 2;
  readonly parents: Readonly<Partial<Record<Controller, string>>>;
};

export type Mount = { readonly path: string; readonly type: string; readonly options: readonly string[] };

const CONTROLLERS: readonly Controller[] = ['memory', 'pids', 'cpu', 'cpuacct'];
/** The cgroup that the peer's own processes move to when their current one must contain only child cgroups. */
export const LEAF = 'kith-peer';

/**
 * Creates the parent cgroups that this user is permitted to. A host may split its controllers between cgroup v1 and v2.
 * The version with the memory controller is used. Without one, the other controllers still apply.
 * @param owner identifies the peer, since several may share a host
 * @returns null if no controller is available
 */
export async function makeHierarchies(owner: string): Promise<Hierarchies | null> {
  const mounts = parseMounts(await readFile('/proc/mounts', 'utf8'));
  const two = mounts.find((mount) => mount.type === 'cgroup2');
  const found = two === undefined ? null : await makeUnified(two.path, owner, ['memory']);
  const hierarchies = found ?? (await makeSeparate(mounts, owner));
  if (Object.keys(hierarchies.parents).length > 0) return hierarchies;
  return two === undefined ? null : await makeUnified(two.path, owner, ['pids', 'cpu']);
}

/** The controllers that the host offers to any user. /proc/cgroups would omit those that exist only in v2. */
export async function mountedControllers(): Promise<readonly Controller[]> {
  const words: string[] = [];
  for (const { type, path, options } of parseMounts(await readFile('/proc/mounts', 'utf8'))) {
    if (type === 'cgroup') words.push(...options);
    if (type === 'cgroup2') words.push(...(await readWords(join(path, 'cgroup.controllers'))));
  }
  return CONTROLLERS.filter((controller) => words.includes(controller));
}

export function parseMounts(text: string): Mount[] {
  return text
    .split('\n')
    .map((line) => line.split(' '))
    .flatMap(([, path, type, options]) =>
      path === undefined || type === undefined ? [] : [{ path, type, options: options?.split(',') ?? [] }],
    );
}

/** cgroup v1: one tree per controller or small set of controllers. Users other than root need to own their cgroup. */
async function makeSeparate(mounts: readonly Mount[], owner: string): Promise<Hierarchies> {
  const parents: Partial<Record<Controller, string>> = {};
  const memberships = process.getuid?.() === 0 ? '' : await readFile('/proc/self/cgroup', 'utf8');
  for (const controller of CONTROLLERS) {
    const mount = mounts.find(({ type, options }) => type === 'cgroup' && options.includes(controller));
    if (mount === undefined) continue;
    const own = new RegExp(`^\\d+:[^:]*\\b${controller}\\b[^:]*:(.*)$`, 'm').exec(memberships)?.[1] ?? '/';
    const parent = join(mount.path, own, `kith-${owner}`);
    if (await resolves(mkdir(parent, { recursive: true }))) parents[controller] = parent;
  }
  return { version: 1, parents };
}

/** cgroup v2: a single tree. Root creates its cgroup at the top, as Docker does. Other users need a delegated one. */
async function makeUnified(
  root: string,
  owner: string,
  needsOneOf: readonly Controller[],
): Promise<Hierarchies | null> {
  const own = ownGroup(root, await readFile('/proc/self/cgroup', 'utf8'));
  const base = process.getuid?.() === 0 ? root : await delegatedGroup(root, own);
  if (base === null) return null;
  const available = await readWords(join(base, 'cgroup.controllers'));
  if (!needsOneOf.some((controller) => available.includes(controller))) return null;
  const parent = join(base, `kith-${owner}`);
  if (!(await resolves(mkdir(parent, { recursive: true })))) return null;
  const wanted = CONTROLLERS.filter((controller) => available.includes(controller));
  for (const controller of wanted) await enable(base, parent, controller);
  const enabled = await readWords(join(parent, 'cgroup.subtree_control'));
  const parents = Object.fromEntries(
    // In v2 every cgroup reports CPU time, without a controller.
    [...CONTROLLERS.filter((controller) => enabled.includes(controller)), 'cpuacct'].map((name) => [
      name,
      parent,
    ]),
  );
  return enabled.length === 0 ? null : { version: 2, parents };
}

async function enable(base: string, parent: string, controller: Controller): Promise<void> {
  const add = (dir: string): Promise<void> =>
    writeFile(join(dir, 'cgroup.subtree_control'), `+${controller}`);
  const isOn =
    (await readWords(join(base, 'cgroup.subtree_control'))).includes(controller) ||
    ((await vacate(base)) && (await resolves(add(base))));
  if (isOn) await resolves(add(parent));
}

/**
 * Prepares a cgroup to enable controllers for its children, and returns whether it may. While it has processes, the
 * kernel refuses `memory`. It accepts `pids` and `cpu`, but makes it a threaded domain, whose children no dyno can join.
 */
export async function vacate(group: string, isRoot: boolean = process.getuid?.() === 0): Promise<boolean> {
  // The host's top cgroup is exempt. It alone has no type.
  const isTop = (await readWords(join(group, 'cgroup.type'))).length === 0;
  if (isTop || (await readWords(join(group, 'cgroup.procs'))).length === 0) return true;
  return !isRoot && maySplit(group) && (await resolves(stepAside(group)));
}

async function stepAside(base: string): Promise<void> {
  const leaf = join(base, LEAF);
  await mkdir(leaf, { recursive: true });
  for (const pid of await readWords(join(base, 'cgroup.procs'))) {
    await resolves(writeFile(join(leaf, 'cgroup.procs'), pid));
  }
}

/**
 * Whether a cgroup's processes may be moved to a leaf. Not for a systemd service: systemd starts the next agent in that
 * same cgroup, and would fail (219/CGROUP) while the previous agent's dynos are running. Services with
 * `DelegateSubgroup` and systemd user services do not need the move.
 */
export function maySplit(group: string): boolean {
  return !group.endsWith('.service');
}

/** @param text contents of /proc/PID/cgroup */
export function ownGroup(root: string, text: string): string {
  return join(root, /^0::(.*)$/m.exec(text)?.[1] ?? '/');
}

/** The highest cgroup at or above `own` that is delegated to this user. Null if `own` is not delegated. */
export async function delegatedGroup(root: string, own: string): Promise<string | null> {
  const isDelegated = (group: string): Promise<boolean> =>
    resolves(access(join(group, 'cgroup.procs'), constants.W_OK));
  if (!(await isDelegated(own))) return null;
  let group = own;
  while (group !== root && (await isDelegated(dirname(group)))) group = dirname(group);
  return group;
}

async function readWords(path: string): Promise<string[]> {
  const text = await readFile(path, 'utf8').catch(() => '');
  return text.split(/\s+/).filter((word) => word !== '');
}

import type { PeerFacts } from './facts.ts';

/**
 * A base system that an app can choose for its builds and dynos. Classic buildpacks are given the name of a compatible
 * Heroku stack.
 */
export type StackSpec = {
  readonly name: string;
  /** Codename and version of the underlying Debian release. */
  readonly suite: string;
  readonly debian: string;
  /** The versions of its C library and its Ruby. */
  readonly glibc: string;
  readonly ruby: string;
  /** The Docker image name. */
  readonly image: string;
};

/** The stack that needs no Docker. New apps may get another: see `src/deploys/stack/default-stack.ts`. */
export const DEFAULT_STACK: StackSpec = {
  name: 'heroku-24',
  suite: 'bookworm',
  debian: '12',
  glibc: '2.36',
  ruby: '3.1',
  image: 'kith/stack:bookworm',
};

export const NEWEST_STACK: StackSpec = {
  name: 'debian-13',
  suite: 'trixie',
  debian: '13',
  glibc: '2.41',
  ruby: '3.3',
  image: 'kith/stack:trixie',
};

/** Heroku's stack name for apps with their own image. */
export const CONTAINER_STACK = 'container';

export const STACKS: readonly StackSpec[] = [DEFAULT_STACK, NEWEST_STACK];

/** The list of stacks for messages. */
export const STACK_NAMES = STACKS.map(({ name }) => name).join(', ');

export function findStack(name: string | null): StackSpec | undefined {
  return STACKS.find((stack) => stack.name === name);
}

/** Whether an app setup may name this stack. Heroku's other stacks stand for the default one. */
export function isSetupStack(name: string): boolean {
  return findStack(name) !== undefined || /^(?:heroku-\d+|container)$/.test(name);
}

/**
 * Whether slugs include this stack as their lowest layer, a `.tar.zst` of a root file system. Slugs for the default
 * stack run on the system that their peer provides, which may be the host itself.
 */
export function isOwnStack(name: string): boolean {
  return name !== DEFAULT_STACK.name && STACKS.some((stack) => stack.name === name);
}

/** Whether a peer can run, and build, slugs of a stack. */
export function runsStack(
  { stacks, docker }: Pick<PeerFacts, 'stacks' | 'docker'>,
  name: string | undefined,
): boolean {
  if (name === DEFAULT_STACK.name) return docker?.lacksStack !== true;
  return name === undefined || !isOwnStack(name) || stacks.includes(name);
}

/**
 * The key of a stack image in `stack.set` ops. The default stack uses the bare architecture, because older agents had
 * one image per architecture.
 */
export function stackKey(arch: string, { name, suite }: StackSpec): string {
  return name === DEFAULT_STACK.name ? arch : `${arch}/${suite}`;
}

/** Extracts the architecture from a `stackKey`. */
export function archOfKey(key: string): string {
  return key.split('/')[0] ?? key;
}

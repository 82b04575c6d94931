/* Which other apps of its group an export takes along. The folder may go to a client, so it holds no app without a reason. */
import type { Dependency } from '../compose/plan/plan-types.ts';

/** What everyone who can view an app knows about it. */
export type GroupApp = {
  readonly id: string;
  readonly name: string;
  /** Its service names. */
  readonly hosts: readonly string[];
  readonly isWeb: boolean;
};

export type Needs = {
  /** Config vars by name. Commands and mounted files have an empty name. */
  readonly texts: readonly (readonly [string, string])[];
  readonly dependencies: readonly Dependency[];
  /** The ids of the apps whose network it uses. */
  readonly lenders: readonly string[];
};

/** `//db`, `user@db`, `host=db`, `"host": "db"` and `db:5432`. Other words are too often the name of a user or a folder. */
const HOST_IN_TEXT =
  /(?<=\/\/|@|(?:host|hostname|server)["']?\s?[=:]?\s?["']?)(?<![\w.-])[\w.-]+|(?<![\w./-])[\w.-]+(?=:\d)/g;
/** In a var such as `DB_HOST`, any word counts that is not part of a path. */
const WORD = /(?<![\w./-])[\w.-]+/g;
const HOST_VAR = /HOST|SERVER|ADDR|ENDPOINT|UR[IL]|UPSTREAM|BACKEND|NODES/i;

/** A group with one web app is one program. Its workers are named nowhere, and images have default hostnames. */
export function isWholeProgram(main: GroupApp, group: readonly GroupApp[]): boolean {
  return main.isWeb && group.every((each) => each.id === main.id || !each.isWeb);
}

export function neededApps(needs: Needs, group: readonly GroupApp[]): readonly GroupApp[] {
  const named = new Set([
    ...needs.dependencies.map(({ service }) => service.toLowerCase()),
    ...needs.texts.flatMap(([key, text]) => hostsIn(key, text.toLowerCase())),
  ]);
  return group.filter(
    ({ id, hosts }) => needs.lenders.includes(id) || hosts.some((host) => named.has(host.toLowerCase())),
  );
}

function hostsIn(key: string, text: string): readonly string[] {
  const isPlainList = HOST_VAR.test(key) && !text.includes('://');
  return text.match(isPlainList ? WORD : HOST_IN_TEXT) ?? [];
}

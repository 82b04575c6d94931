import type { PeerFacts } from '../../facts.ts';
import type { ContainerRules } from '../../ledger/containers/container-of.ts';
import { privilegesOf } from '../../ledger/containers/privileges.ts';
import { stateText } from './folder-state-text.ts';

export type LackedFolder = { readonly name: string; readonly state: string };

type Host = Pick<PeerFacts, 'folders'>;
type Rules = Pick<ContainerRules, 'privileges'> | null | undefined;

export function stateOn({ folders }: Host, name: string): string {
  if (folders === undefined) return 'unchecked';
  return (Object.hasOwn(folders, name) ? folders[name] : undefined) ?? 'unlisted';
}

/** The folders that keep a new dyno from starting on a host. */
export function lackedFolders(host: Host, rules: Rules): readonly LackedFolder[] {
  if (rules?.privileges === undefined) return [];
  return privilegesOf(rules, 'folder')
    .map(({ name }) => ({ name, state: stateOn(host, name) }))
    .filter(({ state }) => state !== 'ready');
}

/** Whether a dyno must leave the host. It stays while a restarted agent checks its folders. */
export function hasLostFolder(host: Host, rules: Rules): boolean {
  return lackedFolders(host, rules).some(({ state }) => state !== 'unchecked');
}

/** Continues the host's name. Null if it has all folders. */
export function folderObstacle(host: Host, rules: Rules): string | null {
  const [first] = lackedFolders(host, rules);
  if (first === undefined) return null;
  return `lacks the folder "${first.name}"${first.state === 'unlisted' ? '' : ` (it ${stateText(first.state)})`}`;
}

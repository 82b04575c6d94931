import type { Logger } from 'pino';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import type { Setbacks } from '../../../src/interfaces/setbacks.ts';
import type { AuthorLogs } from '../../../src/ledger/author-logs.ts';
import type { PublicKey, SiteId } from '../../../src/ledger/sites/site-types.ts';
import type { Speaker } from '../../../src/sites/link/messages.ts';
import type { Chores } from '../../lib/chores/chores.ts';
import type { Tasks } from '../../lib/waiting/tasks.ts';
import type { Connection } from '../../../outside/channels/connection.ts';
import type { AgentSiteLinks, Served } from './site-links.ts';

export type LinkParts = {
  readonly localPeer: LocalPeer;
  readonly siteLinks: AgentSiteLinks;
  readonly mesh: Mesh;
  /** Resolves once the ops behind the current view are on the disk. */
  readonly stored: () => Promise<void>;
  /** The logs behind the current view. Null while the view is outdated. */
  readonly authorLogs: () => AuthorLogs | null;
  /** A throwaway certificate. Strangers can see it, so it names no host. */
  readonly tlsPair: { readonly keyPem: string; readonly certPem: string };
  /** Makes this host a member of another cluster, and restarts the agent. */
  readonly joinCluster: (token: string) => Promise<unknown>;
  readonly notesPath: string;
  readonly chores: Chores;
  readonly tasks: Tasks;
  readonly setbacks: Setbacks;
  readonly closing: AbortSignal;
  readonly log: Logger;
};

/** The keys that a connection was authenticated with. It ends when either is replaced. */
export type Trusted = { readonly site: SiteId; readonly ownKey: PublicKey; readonly theirKey: PublicKey };
export type Session = Trusted & {
  readonly connection: Connection;
  readonly speaker?: Speaker | undefined;
  /** At the office: one of the site's peers runs twice. */
  readonly hasTwin: () => boolean;
  /** Writes the session's state to the notebook. */
  readonly note: () => void;
};

/** What the office or the site does with one session. */
export type End = { readonly services: readonly Served[]; readonly onHeard: () => void };

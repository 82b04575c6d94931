/*
 * The ledger is divided into areas, one per folder. All have the same parts. In `src/ledger/log-drains/`:
 *
 *   drain-types.ts    the types of the ops, the commands and the view
 *   drain-bodies.ts   the schema of each op
 *   decide-drain.ts   validates a command and turns it into ops
 *   fold-drain.ts     derives the state from the ops
 *   drain-duties.ts   lists the work to do outside the ledger (not every area has any)
 *   drain-area.ts     the `Area` table, with an entry for each op kind and command
 *
 * `src/ledger/area-types.ts` and `src/ledger/areas.ts` list the areas. Never change the meaning of a stored
 * op. Add a new kind instead.
 */

import type { AppId } from '../ids.ts';
import type { AppEdit } from './apps/app-edit.ts';
import type { AuthorLogs } from './author-logs.ts';
import type { BodySchemas } from './body-fields.ts';
import type { Command, CommandContext } from './command.ts';
import type { Duty } from './duty.ts';
import type { FoldOp } from './fold-op.ts';
import type { ClusterState, Fold } from './fold-state.ts';
import type { OpBody, OpDraft } from './op.ts';
import type { View } from './view.ts';

/** An area's table of ops, commands and duties. A missing op or command is a compile error. */
export type Area<Body extends OpBody, Asked extends Command> = {
  /** The schema of each op kind. */
  readonly bodies: BodySchemas<Body>;
  /** How each op kind changes the state. This must never change for ops that may already be stored. */
  readonly folds: Folds<Body>;
  /** How each command is routed and turned into ops. */
  readonly commands: Commands<Asked>;
  /** Lists the area's pending work outside the ledger: see `duty.ts`. */
  readonly duties?: (view: View) => readonly Duty[];
};

/** An op with an `app` field changes that app. All other ops change cluster-wide state. */
export type Folds<Body extends OpBody> = {
  readonly [Kind in Body['kind']]: Extract<Body, { kind: Kind }> extends { readonly app: AppId }
    ? AppFold<Extract<Body, { kind: Kind }>>
    : ClusterFold<Extract<Body, { kind: Kind }>>;
};
export type AppFold<Body> = (app: AppEdit, op: FoldOp, body: Body) => void;
export type ClusterFold<Body> = (state: ClusterState, op: FoldOp, body: Body) => Partial<ClusterState>;

export type Commands<Asked extends Command> = {
  readonly [Type in Asked['type']]: CommandEntry<Extract<Asked, { type: Type }>>;
};
export type CommandEntry<Asked> = {
  /**
   * The key that selects the command's home peer, usually the app id or the requested name. Taking turns at one
   * peer keeps release numbers consecutive and names unique. If null, the command needs no turn.
   */
  readonly home: (command: Asked, view: View) => string | null;
  /** Returns the ops to write (none if nothing changes), or throws to reject the command. */
  readonly decide: (fold: Fold, command: Asked, by: CommandContext, logs: AuthorLogs) => readonly OpDraft[];
};

/** Routes a command to its app's home peer. */
export const atApp = ({ app }: { readonly app: AppId }): string => app;

/** For commands that need no home peer. */
export const anywhere = (): null => null;

import type { CommandContext, CommandOf } from '../../command.ts';
import type { Fold } from '../../fold-state.ts';
import type { OpDraft } from '../../op.ts';
import type { View } from '../../view.ts';
import type { AppState } from '../app-state.ts';
import type { App } from '../app-types.ts';
import type { ReturningApp } from './trash-types.ts';

/** One app's part of a restore. */
export type Restore = {
  readonly before: View;
  /** Shows the returning apps as alive, so that other areas can decide about them as usual. */
  readonly fold: Fold;
  readonly state: AppState;
  readonly app: App;
  readonly wish: ReturningApp;
  readonly command: CommandOf<'app.restore'>;
  readonly by: CommandContext;
};

/** An op to write first, or a sentence about something that does not return. */
export type RestoreStep = OpDraft | string;

import { hash } from 'node:crypto';
import { ApiError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import type { UpdateProgress } from '../../print/screen.ts';
import type { ImportState } from './import-state.ts';
import type { Counts, SourceApp } from './source.ts';
import type { StacksResource } from '../../../../src/api/hosts/kith-stack.ts';
import type { StackSpec } from '../../../../src/stacks.ts';

export type ImportOptions = {
  /** A random id of this command. */
  readonly run: string;
  /** The name here, if it differs from the source's. */
  readonly as: string | null;
  /** Other users whose imported databases may be attached. */
  readonly owners?: readonly string[];
  readonly withData: boolean;
  readonly isCutover: boolean;
  /** Only restart the source after an interrupted cutover. */
  readonly isAbort: boolean;
  /** Run no web dynos before the cutover. */
  readonly isStopped: boolean;
  /** Use only this form of the code. */
  readonly code: 'source' | 'slug' | 'none' | null;
  readonly stack?: StackSpec;
};

/** The stack of an imported app. */
export type StackChoice = {
  readonly spec: StackSpec;
  /** An earlier run left the app on another stack. */
  readonly isChange: boolean;
  readonly cluster: StacksResource;
};

/** One app on its way here. */
export type Move = {
  readonly context: Context;
  readonly options: ImportOptions;
  readonly app: SourceApp;
  readonly state: ImportState;
  readonly stack: StackChoice;
  /** Grows during planning and while steps run. */
  readonly warnings: string[];
  /** By add-on name. */
  readonly counts: Record<string, { readonly source: Counts; readonly here: Counts }>;
};

/** A line of the plan. Every step is safe to repeat. */
export type Step = {
  readonly title: string;
  /** Recorded after success, so that the next run omits the step. */
  readonly marks?: Readonly<Record<string, string | null>>;
  /** If the cluster rejects it, warn and continue. The next run tries again. */
  readonly isOptional?: boolean;
  /** Save the progress at once, because repeating it is expensive. */
  readonly isSlow?: boolean;
  readonly printsOutput?: boolean;
  /** @returns a string to show it as the outcome */
  run(update: UpdateProgress): Promise<unknown>;
};

export function fingerprint(value: unknown): string {
  return hash('sha256', JSON.stringify(value)).slice(0, 12);
}

/** What changed at the source since the last run. Changes that users made here are therefore left alone. */
export function changesOf<T>(
  marks: Readonly<Record<string, string>>,
  kind: string,
  wanted: ReadonlyMap<string, T>,
): { readonly set: readonly (readonly [string, T])[]; readonly removed: readonly string[] } {
  const known = Object.keys(marks).filter((key) => key.startsWith(`${kind}:`));
  return {
    set: [...wanted].filter(([name, value]) => marks[`${kind}:${name}`] !== fingerprint(value)),
    removed: known.map((key) => key.slice(kind.length + 1)).filter((name) => !wanted.has(name)),
  };
}

export function warn({ context, warnings }: Move, text: string): void {
  warnings.push(text);
  context.screen.warn(text);
}

export async function runSteps(move: Move, steps: readonly Step[]): Promise<void> {
  for (const step of steps) {
    try {
      await runStep(move, step);
    } catch (error) {
      if (step.isOptional !== true || !(error instanceof ApiError) || (await move.state.isTakenOver()))
        throw error;
      warn(move, [`Skipped "${step.title}": ${error.message}`, error.hint].filter(Boolean).join('. '));
    }
  }
}

async function runStep({ context: { screen }, state }: Move, step: Step): Promise<void> {
  const label = `${screen.app(state.name)}: ${step.title}`;
  if (step.isSlow === true && !state.isNew) await state.save();
  if (step.printsOutput === true) {
    screen.note(label);
    await step.run(() => {});
  } else {
    await screen.progress(
      label,
      (update) => step.run(update),
      (outcome) => (typeof outcome === 'string' ? outcome : 'done'),
    );
  }
  state.mark(step.marks ?? {});
  if (step.isSlow === true) await state.save();
}

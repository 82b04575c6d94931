import type { CommandList } from './command-list.ts';
import type { Context } from './context.ts';
import type { ArgSpecs, ArgValues, FlagSpec, FlagSpecs, FlagValues, Parsed } from './specs.ts';
import type { World } from './world.ts';

export type CommandContext<F extends FlagSpecs = FlagSpecs, A extends ArgSpecs = ArgSpecs> = Context & {
  readonly flags: FlagValues<F>;
  readonly args: ArgValues<A>;
  readonly given: Parsed['given'];
  readonly commands: CommandList;
};

export type CommandSpec<F extends FlagSpecs, A extends ArgSpecs> = {
  readonly flags?: F;
  readonly args?: A;
  /** The longer description shown by `kith help COMMAND`. */
  readonly details?: string;
  readonly examples?: readonly string[];
  /** The command acts on an app, given by `--app` or inferred. */
  readonly ofApp?: boolean;
  /** Everything after the first argument is positional, even with dashes, except as trailing-flags.ts describes. */
  readonly endsFlags?: boolean;
  /** @returns the exit status (default: 0) */
  readonly run: (context: CommandContext<F, A>) => Promise<number | void>;
};

/** A command as the dispatcher and `help` see it. */
export type Command = Omit<CommandSpec<FlagSpecs, ArgSpecs>, 'run'> & {
  /** Receives the arguments unparsed, for commands that hand them to another program. */
  readonly runRaw?: (words: readonly string[], world: World) => Promise<number>;
  readonly run?: (context: CommandContext) => Promise<number | void>;
};

/** Infers the types of `context.flags` and `context.args` from the command's specs. */
export function defineCommand<const F extends FlagSpecs, const A extends ArgSpecs>(
  spec: CommandSpec<F, A>,
): Command {
  // The cast is safe because the parser builds flags and args from these same specs.
  const run = spec.run as unknown as NonNullable<Command['run']>;
  return { ...spec, run };
}

/** `--confirm`, which lets a script answer the question before a step that loses data. */
export function confirmFlag(value: string, summary: string): FlagSpec {
  return { short: 'c', value, summary };
}

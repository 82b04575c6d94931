/** A section of `kith help`, with the summary of each command in display order. */
export type CommandGroup = { readonly title: string; readonly commands: Readonly<Record<string, string>> };

/**
 * What commands such as `help` know about all commands. They get it from their context, because importing
 * `cli/commands.ts` would form a circle.
 */
export type CommandList = {
  readonly groups: readonly CommandGroup[];
  /** All command names, excluding aliases. */
  readonly names: () => readonly string[];
  readonly summaryOf: (name: string) => string;
  /** The help text of a command or alias. Null if the name is unknown. */
  readonly helpOf: (name: string) => Promise<string | null>;
};

/** The summary of each command by its name, in display order. */
export type Summaries = Readonly<Record<string, string>>;

/** A few commands on one subject. `page` is the page of the manual that explains them. */
export type CommandSection = { readonly title: string; readonly page: string; readonly commands: Summaries };

export type CommandGroups = Readonly<Record<string, readonly CommandSection[]>>;

/**
 * What commands such as `help` know about all commands. They get it from their context, because importing
 * `cli/commands.ts` would form a circle.
 */
export type CommandList = {
  readonly groups: CommandGroups;
  /** All command names, excluding aliases and hidden commands. */
  readonly names: () => readonly string[];
  readonly summaryOf: (name: string) => string;
  /** The help text of a command or alias. Null if the name is unknown. */
  readonly helpOf: (name: string) => Promise<string | null>;
};

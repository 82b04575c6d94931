import type { Pair } from '../../../src/lib/text/overridden.ts';

/** The keys and values in one word of a list, where a later value replaces an earlier one. The parser warns of that. */
export type PairsIn = (word: string) => readonly Pair[];

export type FlagSpec = {
  /** Without a kind, the flag takes one value. A `list` may be repeated. */
  readonly kind?: 'boolean' | 'list';
  readonly short?: string;
  /** Placeholder for the value in help, such as `NAME`. */
  readonly value?: string;
  readonly summary: string;
  /** The argument that this flag can stand for. A boolean flag gives it its own name: `--off` means `off`. */
  readonly fills?: string;
  /**
   * Whether a value is valid for this flag. Decides whether a flag after a remote command is Kith's: `-s` is Kith's
   * only if a dyno size follows. Without `takes`, the short form always belongs to the remote command.
   */
  readonly takes?: (value: string) => boolean;
  readonly pairs?: PairsIn;
};
export type FlagSpecs = Readonly<Record<string, FlagSpec>>;

/** `rest` collects all remaining arguments. */
export type ArgSpec = {
  readonly is: 'required' | 'optional' | 'rest';
  readonly summary?: string;
  /** The flag that has the same meaning. The parser rejects different values. */
  readonly sameAs?: string;
  readonly pairs?: PairsIn;
};
export type ArgSpecs = Readonly<Record<string, ArgSpec>>;

export type FlagValues<F extends FlagSpecs> = {
  readonly [Name in keyof F]: F[Name] extends { readonly kind: 'boolean' }
    ? boolean
    : F[Name] extends { readonly kind: 'list' }
      ? readonly string[]
      : string | undefined;
};

export type ArgValues<A extends ArgSpecs> = {
  readonly [Name in keyof A]: A[Name]['is'] extends 'required'
    ? string
    : A[Name]['is'] extends 'rest'
      ? readonly string[]
      : string | undefined;
};

/** Flags that every command has. */
export const GLOBAL_FLAGS = {
  host: { value: 'HOST', summary: 'API address of a peer: 10.0.0.2:5001, a URL, unix:/path (KITH_HOST)' },
  data: { value: 'DIR', summary: 'data directory of the local agent (KITH_DATA)' },
  json: { kind: 'boolean', summary: 'print the API resource as JSON' },
  help: { kind: 'boolean', short: 'h', summary: 'show this help' },
} as const satisfies FlagSpecs;

export const APP_FLAGS = {
  app: { short: 'a', value: 'APP', summary: 'app to run the command on (KITH_APP)', takes: () => true },
  remote: { short: 'r', value: 'REMOTE', summary: 'git remote of the app (default: kith)' },
} as const satisfies FlagSpecs;

export const AT_SITE_FLAGS = {
  site: { value: 'SITE', summary: 'run the command at this site' },
} as const satisfies FlagSpecs;

export const PEER_AS_FLAG = {
  value: 'PEER',
  fills: 'peer',
  summary: 'the same as the argument PEER',
} as const satisfies FlagSpec;

export type FlagValue = string | boolean | readonly string[] | undefined;
export type Parsed = {
  readonly flags: Readonly<Record<string, FlagValue>>;
  readonly args: Readonly<Record<string, string | readonly string[] | undefined>>;
  /** The flags that have values, in the order of the line. */
  readonly given: readonly Pair[];
  readonly warnings: readonly string[];
  /** Lines for stderr that say how ambiguous words were read. */
  readonly notes?: readonly string[];
  /** Flags that went to a remote command, although they may be the line's only name of an app. */
  readonly mentions?: readonly AppMention[];
};

export type AppMention = {
  readonly flag: 'app' | 'remote';
  readonly value: string;
  /** It may be a group of the command's own short flags, as in `ls -alh`. */
  readonly mayBeGroup: boolean;
  /** The command line without this flag. */
  readonly others: readonly string[];
};

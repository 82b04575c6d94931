import type { Commands } from '../../../../src/deploys/builds/procfile.ts';

export type Pack = { readonly text: string; readonly dir: string; readonly name: string };

export type Choice = {
  readonly appDir: string;
  readonly procfile: Commands | null;
  readonly config: ReadonlyMap<string, string>;
  /** Whether the app's folder is part of a Go module or workspace further up. */
  readonly isInGoWorkspace: boolean;
  /** The kind of app that the web dynos run now, such as `Node.js`. */
  readonly servedAs: string | null;
  /** The kind of app that the current release has, or null before the first deploy. */
  readonly builtAs: string | null;
  readonly isStrict: boolean;
  readonly print: (line: string) => void;
  /** Null if the bundled buildpack does not recognize the app. */
  readonly detect: (name: string) => Promise<Pack | null>;
  /** Why the buildpack could not begin to build the app, or null. */
  readonly obstacle: (pack: Pack) => Promise<string | null>;
  /** Whether a shell on the app's stack finds the program. */
  readonly isInstalled: (program: string) => Promise<boolean>;
  /** Whether a dyno of the built app finds the program. This runs the app's profile. */
  readonly isOnDynoPath: (program: string) => Promise<boolean>;
};

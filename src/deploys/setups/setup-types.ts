/*
 * One model of an app's set-up serves app.json, Compose's `x-kith`, copies, review apps and imports:
 *
 *     describeApp    app -> AppSetup               parts.ts      AppSetup -> Part[]
 *     planSetup      wanted, app -> Change[]       applyChanges  Change[] -> API calls
 *
 * All of it works through the public API, so it has exactly its caller's rights, in the CLI and in the agent.
 */

import type { ApiClient } from '../../api/client.ts';
import type { BuildResource } from '../../api/deploys/build.ts';
import type { ContainerFiles } from '../../api/dynos/container.ts';
import type { ConsentKind } from '../../ledger/pipelines/setup-types.ts';
import type { SlugSetup } from '../../ledger/releases/release-types.ts';
import type { AddonWish, AppJson, EnvWish } from '../builds/app-json.ts';
import type { KithFields } from './kith-fields.ts';

/** What an app needs besides its code, its data and its secrets. An absent or empty field asks for nothing. */
export type AppSetup = {
  readonly env?: readonly EnvWish[];
  readonly addons?: readonly AddonWish[];
  readonly buildpacks?: readonly string[];
  readonly stack?: string | null;
  readonly formation?: SlugSetup['formation'];
  readonly kith: KithFields;
};

/** The values that a set-up has only by name. They fill gaps, and never replace what an app has. */
export type Secrets = {
  readonly config?: Readonly<Record<string, string>>;
  /** Passwords or their hashes, by the key of their rule. */
  readonly logins?: Readonly<Record<string, string>>;
  /** By process type. */
  readonly files?: Readonly<Record<string, ContainerFiles>>;
  /** Whole URLs. */
  readonly drains?: readonly string[];
  readonly passphrase?: string | undefined;
  readonly bucket?: {
    readonly access_key_id: string;
    readonly secret_access_key: string;
    readonly region?: string | undefined;
  };
};

export type SetupReader = Pick<ApiClient, 'get'>;

/** The app that gets the changes. */
export type Target = {
  readonly api: ApiClient;
  /** Its name. */
  readonly app: string;
  /** Waits a moment between two looks at work in progress. */
  readonly pause: () => Promise<unknown>;
  readonly newSecret: () => string;
  /** Shows an image's deploy until it ends, and throws if it fails. */
  readonly followBuild?: (build: BuildResource) => Promise<unknown>;
  /** The host for new volumes. */
  readonly volumePeer?: string | undefined;
};

/** When a change is made, relative to the app's first release. */
export const STAGES = ['before', 'image', 'after'] as const;
export type Stage = (typeof STAGES)[number];

/** One thing that an app can have, such as a domain. */
export type Part = {
  /** `KIND:NAME`, the same for all values. */
  readonly key: string;
  /** Follows "Set up". It has no secret. */
  readonly title: string;
  /** Compared with the value of the app's part. */
  readonly value: unknown;
  /** The value, if the title lacks it. */
  readonly shown?: string;
  /** A field that the value omits may have any value in the app. */
  readonly isPartial?: boolean;
  /** Replaces the comparison. It gets undefined if the app lacks the part. */
  readonly isMet?: (present: unknown) => boolean;
  readonly stage?: Stage;
  /** Without it the app must not start: it would be open, lose data or run differently. */
  readonly isVital?: boolean;
  readonly consent?: ConsentKind;
  /** Why the part cannot be set, with the next step. `APP` stands for the app. */
  readonly obstacle?: (present: unknown) => string | null;
  /** The command that takes it away, without the app. */
  readonly removal?: string;
  /** Safe to repeat. The result may have `warnings`. */
  readonly set: (target: Target, present?: unknown) => Promise<unknown>;
};

export type Change = {
  readonly key: string;
  /** Safe to print. */
  readonly title: string;
  readonly stage: Stage;
  readonly isVital: boolean;
  readonly consent: ConsentKind | null;
  /** @returns warnings */
  readonly apply: (target: Target) => Promise<readonly string[]>;
};

export type SetupPlan = {
  /** In the order to apply them. None deletes anything. */
  readonly changes: readonly Change[];
  /** What the app has and the set-up lacks. It stays. */
  readonly kept: readonly string[];
  /** What the changes cannot bring about, with the next step. */
  readonly warnings: readonly string[];
  /** Required config vars without a value. */
  readonly missing: readonly string[];
};

export function setupOf({ env, addons, buildpacks, stack, setup }: AppJson, kith: KithFields): AppSetup {
  return { env, addons, buildpacks, stack, formation: setup.formation, kith };
}

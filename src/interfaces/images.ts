import type { Privilege } from '../ledger/containers/privileges.ts';
import type { ImageName } from '../lib/names/image-name.ts';
import type { App } from '../ledger/apps/app-types.ts';
import type { ImageOrigin, ImageTrial, ImageUpdates } from '../ledger/images/image-types.ts';
import type { TagStatus } from '../ledger/images/running-image.ts';
import type { SlugRef } from '../ledger/releases/release-types.ts';
import type { UserEmail } from '../ledger/values.ts';
import type { ImageBuild } from './builds.ts';

/** How to reach a registry, with the password in the clear. */
export type RegistryWay = {
  readonly host: string;
  readonly login: { readonly username: string; readonly password: string } | null;
  readonly ca: string | null;
  readonly isPlainHttp: boolean;
};

export type PullRequest = Pick<ImageBuild, 'build' | 'user' | 'request' | 'act' | 'refuse'> & {
  readonly app: App;
  readonly name: ImageName;
  /** Pulls this digest, even if the tag has moved since. */
  readonly digest?: string;
  readonly commands?: ImageOrigin['commands'] | undefined;
  /** The command of the default type, if `commands` is absent. */
  readonly command?: string | null | undefined;
  readonly arch?: string | undefined;
  /** Keeps the release from getting variants for other architectures. */
  readonly isOneArch?: boolean | undefined;
  readonly port?: number | undefined;
  /** `auto` allows root if the image runs as root. */
  readonly root?: boolean | 'auto' | undefined;
  /** Added to those of each process type. */
  readonly privileges?: readonly Privilege[] | undefined;
  readonly size?: string | undefined;
  readonly quantity?: number | undefined;
  /** Set by an automatic update, which goes back if it never comes up. */
  readonly trial?: Pick<ImageTrial, 'request' | 'from'>;
  /** Replaces the app's update settings once the image is stored. */
  readonly updates?: ImageUpdates | null;
};

export type ImageSource = {
  readonly config: Buffer;
  /** Called only for layers that the cluster lacks. The bottom layer has index 0. */
  readonly openLayer: (index: number, signal: AbortSignal) => AsyncIterable<Buffer>;
  /** Tells the user about a layer that unpacks to an unusual size. */
  readonly warn: (text: string) => void;
};

/** Describes the image that a tag points to. */
export type TagCheck = Pick<ImageOrigin, 'digest' | 'version' | 'built'> & { readonly status: TagStatus };

/** Images in external registries. */
export interface Images {
  /** A build for `Builds.run` that pulls the image. Throws at once if no host could run one. */
  pull(request: PullRequest): ImageBuild;
  /** Stores an image from any source as a slug without process types. */
  store(app: App, image: ImageSource, signal: AbortSignal): Promise<SlugRef>;
  /** Asks the registry what the tag of the app's image points to. Changes nothing. */
  check(app: App, user: UserEmail, signal: AbortSignal): Promise<TagCheck>;
  architectures(name: ImageName, user: UserEmail, signal: AbortSignal): Promise<readonly string[]>;
  /** Throws unless the registry responds and accepts the login. */
  probe(way: RegistryWay, signal: AbortSignal): Promise<void>;
}

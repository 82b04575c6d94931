import { notFound, PlatformError } from '../../errors.ts';
import type { ImageName } from '../../lib/names/image-name.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { ImageUpdates, KnownRegistry } from '../../ledger/images/image-types.ts';
import { imageVersion } from '../../ledger/images/image-version.ts';
import { runningImage, type PulledSlug, type TagStatus } from '../../ledger/images/running-image.ts';
import type { UserEmail } from '../../ledger/values.ts';
import type { View } from '../../ledger/view.ts';
import { localUser } from '../access.ts';
import { isLocalUser } from '../../ledger/access/permissions.ts';
import { appRef, type AppRef } from '../app.ts';

export type ImageResource = {
  readonly app: AppRef;
  readonly image: string;
  readonly digest: string;
  /** The program's version, or else the tag with a date or digest, as text for people. */
  readonly version: string;
  /** `x64` or `arm64`, as for peers. */
  readonly arch: string;
  readonly size: number;
  /** Null stands for the image's own command. */
  readonly process_types: Readonly<Record<string, string | null>>;
  /** The paths that the image declares with `VOLUME`, except temporary ones. */
  readonly volumes: readonly string[];
  readonly auto_update: boolean;
  readonly back_up_first: boolean;
  /** Automatic updates save a restore point. */
  readonly save_point: boolean;
};

/** An image that was named by its digest is `pinned`. */
export type ImageCheckResource = ImageResource & {
  readonly status: TagStatus | 'pinned';
  readonly latest: string;
};

export type RegistryAccessResource = {
  readonly host: string;
  readonly shared: boolean;
  readonly username: string | null;
  readonly has_ca: boolean;
  readonly plain_http: boolean;
};

export function mustRunImage(app: App): PulledSlug {
  const slug = runningImage(app);
  if (slug !== null) return slug;
  throw notFound(
    'image',
    `The app "${app.name}" does not run an image from a registry.`,
    `Deploy one: kith deploy IMAGE -a ${app.name}`,
  );
}

export function imageResource(app: App): ImageResource {
  const { origin, arch, bytes, layers = [] } = mustRunImage(app);
  return {
    app: appRef(app),
    image: origin.image,
    digest: origin.digest,
    version: imageVersion(origin),
    arch,
    size: layers.reduce((sum, layer) => sum + layer.bytes, bytes),
    process_types: origin.commands,
    volumes: origin.volumes ?? [],
    auto_update: app.imageUpdates?.isAutomatic === true && app.imageUpdates.image === origin.image,
    back_up_first: app.imageUpdates?.backsUp === true,
    save_point: app.imageUpdates?.savesPoint === true,
  };
}

/** The app's update settings after a request. The caller takes them over, so nobody pulls with another user's login. */
export function changedUpdates(
  { imageUpdates }: App,
  name: ImageName,
  user: UserEmail,
  asked: Readonly<Partial<Record<'auto_update' | 'back_up_first' | 'save_point', boolean | undefined>>>,
): ImageUpdates | null {
  if (name.isDigest && asked.auto_update === true) {
    throw new PlatformError(
      'invalid_params',
      `Cannot update "${name.text}" automatically: a digest never changes`,
      {
        hint: 'Deploy a tag instead',
      },
    );
  }
  const isAutomatic = !name.isDigest && (asked.auto_update ?? imageUpdates?.isAutomatic ?? false);
  const backsUp = asked.back_up_first ?? imageUpdates?.backsUp ?? false;
  const usual = imageUpdates?.isAutomatic !== true || imageUpdates.savesPoint === true;
  const savesPoint = isAutomatic && (asked.save_point ?? (usual && asked.back_up_first !== false));
  return isAutomatic || backsUp
    ? { image: name.text, isAutomatic, backsUp, ...(savesPoint && { savesPoint }), user }
    : null;
}

/** The users of all hosts' local sockets count as one. */
export function registryOwner(user: UserEmail): UserEmail {
  return isLocalUser(user) ? localUser('') : user.toLowerCase();
}

/** The registry settings that a user may use, own ones first. */
export function registriesOf({ registries }: View, user: UserEmail): readonly KnownRegistry[] {
  return [registryOwner(user), null].flatMap((wanted) => registries.filter(({ owner }) => owner === wanted));
}

export function registryAccessResource({
  host,
  owner,
  login,
  ca,
  isPlainHttp,
}: KnownRegistry): RegistryAccessResource {
  return {
    host,
    shared: owner === null,
    username: login?.username ?? null,
    has_ca: ca !== null,
    plain_http: isPlainHttp,
  };
}

export type ImageLookupResource = {
  /** Named as hosts name theirs, such as `x64` and `arm64`. */
  readonly archs: readonly string[];
};

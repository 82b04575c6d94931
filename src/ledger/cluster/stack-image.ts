/* A slug names its stack. This file says which image of that name it runs on. */
import type { AppId, BlobId } from '../../ids.ts';
import { archOfKey, DEFAULT_STACK, findStack, isOwnStack, stackKey } from '../../stacks.ts';
import type { App } from '../apps/app-types.ts';
import type { Release, SlugRef } from '../releases/release-types.ts';
import type { View } from '../view.ts';
import type { Footing, StackHold, StackMove } from '../apps/footing.ts';
import { currentRelease } from '../releases/current-release.ts';
import { releasesInUse } from '../releases/releases-in-use.ts';
import { slugOn } from '../releases/variants.ts';

export type StackImage = { readonly id: BlobId; readonly bytes: number };
type StackedSlug = Pick<SlugRef, 'stack' | 'layers' | 'format'>;

/** The image that built the slug, if the slug lists it. */
export function builtOn({ stack, layers, format }: StackedSlug): StackImage | undefined {
  return format !== 'image' && isOwnStack(stack) ? layers?.[0] : undefined;
}

export function layersAboveStack(slug: StackedSlug): NonNullable<SlugRef['layers']> {
  return (slug.layers ?? []).slice(builtOn(slug) === undefined ? 0 : 1);
}

/** The images of one stack and architecture, as they stand for one app. */
export type StackChoice = {
  /** A `stackKey`. */
  readonly key: string;
  readonly current: StackImage;
  readonly setAt: number;
  /** The image that the app is known to work on, unless that is `current`. */
  readonly former: StackImage | undefined;
  /** Why `current` is held back. */
  readonly hold: StackHold | undefined;
  readonly wanted: StackImage;
  readonly footing: Footing;
  /** The footing needs no change. */
  readonly isSettled: boolean;
};

/** Undefined for a container image, and if the cluster has no image for the slug. */
export function choiceOf(view: View, app: App, slug: StackedSlug, arch: string): StackChoice | undefined {
  const key = stackKey(arch, findStack(slug.stack) ?? DEFAULT_STACK);
  const stack = slug.format === 'image' ? undefined : view.stacks.get(key);
  if (stack === undefined) return undefined;
  const current = { id: stack.blob, bytes: stack.bytes };
  const footing = app.footings?.get(key) ?? {};
  const { held, proven = builtOn(slug) } = footing;
  const former =
    proven === undefined || proven.id === current.id ? undefined : { id: proven.id, bytes: proven.bytes };
  const isHeld = held?.isAsked ?? (held?.image === current.id && held.mark === retryMark(app));
  const hold = former && isHeld ? held : undefined;
  const wanted = (hold && former) ?? current;
  const isSettled = proven?.id === wanted.id && footing.waitsSince === undefined;
  return { key, current, setAt: stack.setAt, former, hold, wanted, footing, isSettled };
}

/** The choice on each architecture that can run the release. */
export function choicesOf(
  view: View,
  app: App,
  release: Release | undefined = currentRelease(app),
): readonly StackChoice[] {
  const slug = release?.slug;
  if (app.destroyed || slug == null) return [];
  return [...new Set(view.stacks.keys().map(archOfKey))].flatMap((arch) => {
    const variant = slugOn(app, slug, arch);
    return (variant && choiceOf(view, app, variant, arch)) ?? [];
  });
}

/** The app's move to the current image, once it has begun. */
export function moveOf({ footing: { move }, current }: StackChoice): StackMove | undefined {
  return move?.to === current.id ? move : undefined;
}

/** The image that a person's hold puts the app on. */
export function wayBack(choice: StackChoice): StackImage | undefined {
  return choice.former ?? moveOf(choice)?.from;
}

/** Hosts keep the files of these images, but do not keep them unpacked, and no backup has them. */
export function imagesToReturnTo(view: View): readonly BlobId[] {
  return [...view.apps.values()]
    .flatMap((app) => choicesOf(view, app))
    .flatMap((choice) => moveOf(choice)?.from.id ?? []);
}

/** Changes whenever a start of the app may get another image. */
export function stackImagesOf(view: View, id: AppId): string {
  const app = view.apps.get(id);
  return (app ? choicesOf(view, app) : []).flatMap(({ wanted, former }) => [wanted.id, former?.id]).join();
}

/** Changes with new code and with a restart of the whole app. Both try an image again that is held back. */
export function retryMark(app: App): string {
  return `${currentRelease(app)?.slug?.id.slice(0, 16) ?? ''}.${app.restarts.get('')?.slice(0, 16) ?? ''}`;
}

/** Whether Kith replaces dynos only to give them the stack's current image. */
export function isPatching(view: View, key: string): boolean {
  return view.settings.has('patch-stacks') || view.stacks.get(key)?.check?.isAsked === true;
}

/** Whether Kith replaces a dyno that does not run on the wanted image. */
export function isEnforced(view: View, { key, hold }: StackChoice): boolean {
  return hold?.isAsked === true || isPatching(view, key);
}

/**
 * The root file system for a new dyno. Undefined for a container image, and where the host supplies the system.
 * `src/peer/patches/choose-root.ts` has the exceptions for a dyno that must not wait.
 * @param slug the variant for `arch`
 */
export function stackImageOf(view: View, app: App, slug: StackedSlug, arch: string): StackImage | undefined {
  return choiceOf(view, app, slug, arch)?.wanted ?? builtOn(slug);
}

/** The earlier images that the app still runs on, or may have to return to. */
export function formerStackImages(view: View, app: App): readonly StackImage[] {
  return releasesInUse(app)
    .flatMap((release) => choicesOf(view, app, release))
    .flatMap(({ former, hold }) => (former && (hold !== undefined || wantsDynos(app)) ? former : []));
}

/** An app that does not run is `current`, because it has no dyno to replace. */
export function stackStanding(view: View, app: App): 'current' | 'waiting' | 'held' {
  const choices = wantsDynos(app) ? choicesOf(view, app) : [];
  if (choices.some(({ hold }) => hold !== undefined)) return 'held';
  const waits = ({ former, footing, current }: StackChoice): boolean =>
    (former !== undefined || footing.waitsSince !== undefined) && footing.missed !== current.id;
  return choices.some(waits) ? 'waiting' : 'current';
}

function wantsDynos({ formation }: App): boolean {
  return formation.values().some(({ quantity }) => quantity > 0);
}

import { createReadStream } from 'node:fs';
import { NoVariant } from '../../../../src/deploys/variants/no-variant.ts';
import {
  lackingReleases,
  missingVariants,
  type MissingVariant,
} from '../../../../src/deploys/variants/plan-variants.ts';
import { appsBehind, deployOf } from '../../../../src/deploys/variants/slug-history.ts';
import { stepMaker, type DueSince, type MakerEffect } from '../../../../src/deploys/variants/step-maker.ts';
import { valuesWhere } from '../../../../src/lib/collections/from-values.ts';
import { messageOf, PlatformError } from '../../../../src/errors.ts';
import type { AppId, PeerId } from '../../../../src/ids.ts';
import type { Blobs } from '../../../../src/interfaces/blobs.ts';
import type { LocalPeer } from '../../../../src/interfaces/local-peer.ts';
import type {
  VariantBuilder,
  VariantJob,
  VariantPuller,
  WithCommit,
} from '../../../../src/interfaces/variants.ts';
import type { App } from '../../../../src/ledger/apps/app-types.ts';
import { blobsOfSlug } from '../../../../src/ledger/releases/blobs-of-slug.ts';
import type { SlugRef, Variant } from '../../../../src/ledger/releases/release-types.ts';
import { slugOn, variantKey } from '../../../../src/ledger/releases/variants.ts';
import { visibleText } from '../../../../src/lib/text/visible-text.ts';
import { BY_KITH } from '../../../lib/by-kith.ts';
import { whileNewest, type NewestParts } from './while-newest.ts';
import { UNTIL_STUCK } from '../../../lib/chores/chore-types.ts';
import type { Chores } from '../../../lib/chores/chores.ts';

export type VariantParts = NewestParts & {
  readonly arch: string;
  readonly localPeer: Pick<LocalPeer, 'self' | 'view' | 'peers' | 'command' | 'when'>;
  readonly blobs: Blobs;
  readonly builds: VariantBuilder;
  readonly images: VariantPuller;
  readonly withCommit: WithCommit;
  /** Other live peers. */
  readonly others: () => readonly PeerId[];
  /** False until this peer has heard from the others, or has given up on them. */
  readonly hasBooted: () => boolean;
  readonly onLog: (app: AppId, text: string) => void;
  readonly clusterNews: () => readonly unknown[];
  readonly chores: Chores;
  readonly closing: AbortSignal;
};

const LOOK_MS = 1_000;
const REST_MS = 60_000;
const AFTER_REFUSAL_MS = 30_000;
const ATTEMPT_MS_MAX = 12 * 3_600_000;
const COPIES_ELSEWHERE = 2;
const LOGGED_LINES = 40;
const REASON_CHARS_MAX = 500;

/**
 * Makes the variants that fall to this host, one at a time: see `src/deploys/variants/plan-variants.ts`.
 * @param kind each kind is a chore, so that a slow build holds up no pull
 */
export function followVariants(parts: VariantParts, kind: 'pull' | 'build'): void {
  const { localPeer, arch, chores } = parts;
  const isOfKind = ({ slug }: { readonly slug: SlugRef }): boolean =>
    (slug.origin === undefined) === (kind === 'build');
  const lacking = valuesWhere((app: App) => lackingReleases(app, arch).some(isOfKind));
  const hasWork = (): boolean => parts.hasBooted() && lacking(localPeer.view().apps).length > 0;
  let since: DueSince = new Map();
  chores.keep({
    name: `${kind} releases for this architecture`,
    watch: () => (hasWork() ? parts.clusterNews() : []),
    isDue: hasWork,
    everyMs: () => (since.size > 0 ? LOOK_MS : REST_MS),
    retry: { firstMs: AFTER_REFUSAL_MS, maxMs: AFTER_REFUSAL_MS },
    withinMs: UNTIL_STUCK,
    async run() {
      const view = localPeer.view();
      const missing = missingVariants(view, localPeer.peers(), lacking(view.apps)).filter(isOfKind);
      const step = stepMaker(since, missing, localPeer.self, performance.now());
      since = step.state;
      for (const effect of step.effects) await attempt(parts, effect);
    },
  });
}

async function attempt(parts: VariantParts, { missing, record }: MakerEffect): Promise<void> {
  const { localPeer, blobs, closing } = parts;
  const { app, release, slug, arch } = missing;
  await localPeer.command(record, BY_KITH);
  if (record.attempt.failure !== null) return;
  const key = variantKey(slug);
  const needless = new AbortController();
  using _ = setInterval(() => {
    const lacking = lackingReleases(localPeer.view().apps.get(app.id) ?? app, arch);
    if (!lacking.some((each) => variantKey(each.slug) === key)) needless.abort();
  }, LOOK_MS);
  const signal = AbortSignal.any([closing, needless.signal, AbortSignal.timeout(ATTEMPT_MS_MAX)]);
  parts.onLog(app.id, `Preparing release ${release.label} for ${arch}`);
  try {
    const variant = toVariant(missing, await make(parts, missing, signal));
    for (const id of blobsOfSlug(variant)) {
      await blobs.fetch(id, parts.others(), signal);
      await blobs.replicate(id, keepers(parts), COPIES_ELSEWHERE, signal);
    }
    signal.throwIfAborted();
    await localPeer.command({ type: 'variant.set', app: app.id, key, variant }, BY_KITH);
    parts.onLog(app.id, `Release ${release.label} can now run on ${arch}`);
  } catch (error) {
    if (closing.aborted || needless.signal.aborted) return;
    const reason = visibleText(messageOf(error)).slice(0, REASON_CHARS_MAX);
    parts.onLog(app.id, `Release ${release.label} cannot run on ${arch}: ${reason}`);
    const failure = { reason, isFinal: error instanceof NoVariant };
    await localPeer.command({ ...record, attempt: { ...record.attempt, failure } }, BY_KITH);
  }
}

async function make(
  parts: VariantParts,
  { app, slug, arch }: MissingVariant,
  signal: AbortSignal,
): Promise<SlugRef> {
  const apps = appsBehind(parts.localPeer.view(), app, slug).filter(({ destroyed }) => !destroyed);
  const [promoted] = apps.flatMap((each) => slugOn(each, slug, arch) ?? []);
  if (promoted !== undefined) return promoted;
  const deploy = deployOf(apps, slug);
  if (deploy === null) throw new NoVariant('Kith does not have its source');
  const lines: string[] = [];
  const print = (line: string): void => {
    if (lines.push(line) > LOGGED_LINES) lines.shift();
  };
  const job = { ...deploy, arch, print, signal };
  try {
    return await (slug.origin === undefined
      ? whileNewest(parts, job, (each) => build(parts, each))
      : parts.images.pullVariant(job));
  } catch (error) {
    signal.throwIfAborted();
    // The output of a build that gave way would look like a failure of the newer deploy.
    if (error instanceof PlatformError && error.code === 'conflict') lines.length = 0;
    // After a promotion, the output may show config vars that the target's users must not see.
    for (const line of lines) parts.onLog(deploy.app.id, line);
    if (deploy.app.id === app.id || error instanceof NoVariant) throw error;
    parts.onLog(deploy.app.id, messageOf(error));
    throw new PlatformError('build_failed', `it failed, as the log of "${deploy.app.name}" explains`);
  }
}

async function build({ builds, blobs, others, withCommit }: VariantParts, job: VariantJob): Promise<SlugRef> {
  const archive = job.slug.recipe?.archive;
  if (archive === undefined) return await withCommit(job, (open) => builds.buildVariant(job, open));
  await blobs.fetch(archive, others(), job.signal);
  return await builds.buildVariant(job, () => createReadStream(blobs.path(archive)));
}

function toVariant({ slug, arch }: MissingVariant, made: SlugRef): Variant {
  const { id, bytes, layers = [], processTypes } = made;
  if (made.arch !== arch && made.arch !== 'any')
    throw new NoVariant(`its Dockerfile builds only for ${made.arch}`);
  const lost = Object.keys(slug.processTypes).find((type) => !Object.hasOwn(processTypes, type));
  if (lost !== undefined) throw new NoVariant(`its build for ${arch} lacks the process type ${lost}`);
  return { id, bytes, arch, layers, processTypes };
}

/** Hosts that can run the variant come first. */
function keepers({ localPeer, others, arch }: VariantParts): readonly PeerId[] {
  const alike = new Set(localPeer.peers().flatMap(({ peer, facts }) => (facts?.arch === arch ? peer : [])));
  return others().toSorted((a, b) => Number(alike.has(b)) - Number(alike.has(a)));
}

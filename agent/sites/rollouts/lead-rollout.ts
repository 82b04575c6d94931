/* The duty that makes editions and moves them through the waves of `src/sites/rollouts/waves.ts`. */
import type { Logger } from 'pino';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { SiteFiles } from '../../../src/interfaces/site-files.ts';
import type { SiteLinks } from '../../../src/interfaces/site-links.ts';
import type { Duty } from '../../../src/ledger/duty.ts';
import { subjectOfDuty } from '../../../src/ledger/rollouts/rollout-duties.ts';
import type { Content, Subject } from '../../../src/ledger/rollouts/rollout-types.ts';
import { planOf, rolloutOf } from '../../../src/ledger/rollouts/rollouts.ts';
import { sightsOf } from '../../../src/sites/rollouts/sights.ts';
import { wantedAtSites, type Source } from '../../../src/sites/rollouts/wanted.ts';
import {
  beginning,
  mustBegin,
  nextProgress,
  watchSites,
  type SiteSight,
  type Watch,
} from '../../../src/sites/rollouts/waves.ts';
import type { Setbacks } from '../../../src/interfaces/setbacks.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { pause } from '../../lib/waiting/pause.ts';
import { untilNews } from './until-news.ts';
import { dateOf } from '../../../src/sites/stacks/site-stacks.ts';

type Parts = {
  readonly localPeer: LocalPeer;
  readonly siteLinks: SiteLinks;
  readonly siteFiles: SiteFiles;
  readonly setbacks: Setbacks;
  readonly log: Logger;
};

/** One command may change several settings, which belong in one edition. This also bounds the work per second. */
const CALM_MS = 1_000;
const IDLE_MS = 60_000;

export async function leadRollout(parts: Parts, duty: Duty, signal: AbortSignal): Promise<void> {
  const { localPeer, siteLinks, log } = parts;
  const subject = subjectOfDuty(duty) as Subject;
  let watched: { readonly edition: string | undefined; readonly at: number; readonly watch: Watch } | null =
    null;
  while (!signal.aborted) {
    const view = localPeer.view();
    const rollout = rolloutOf(view, subject);
    const { current } = rollout;
    const waitMs = planOf(view, subject).waitSeconds * 1_000;
    const at = performance.now();
    const sites = sightsOf(view, siteLinks, rollout);
    const watch: Watch =
      watched !== null && watched.edition === current?.edition.id
        ? watchSites(watched.watch, sites, Math.min(at - watched.at, IDLE_MS))
        : watchSites(new Map(), sites, 0);
    watched = { edition: current?.edition.id, at, watch };

    const progress = nextProgress(rollout, watch, waitMs);
    const source = dueSource(parts, subject, sites);
    if (current !== null && progress !== null && (source === null || progress.tag !== 'rolling')) {
      log.info({ subject, edition: current.edition.label, step: progress.tag }, 'rollout progressed');
      await localPeer.command({ type: 'rollout.step', subject, after: current.op, progress }, BY_KITH);
    } else if (source !== null) {
      await begin(parts, subject, source, signal);
    } else {
      parts.setbacks.succeeded(duty);
      const isCounting = current?.progress.tag === 'rolling' && waitMs > 0;
      await untilNews(parts, isCounting ? Math.min(waitMs / 20, IDLE_MS / 2) : IDLE_MS, signal);
    }
    await pause(CALM_MS, signal);
  }
}

function dueSource({ localPeer }: Parts, subject: Subject, sites: readonly SiteSight[]): Source | null {
  const view = localPeer.view();
  const rollout = rolloutOf(view, subject);
  const wanted = wantedAtSites(view, localPeer.peers(), subject);
  return 'mark' in wanted && mustBegin(rollout, wanted, sites) ? wanted : null;
}

async function begin(parts: Parts, subject: Subject, source: Source, signal: AbortSignal): Promise<void> {
  const { localPeer, siteLinks, siteFiles, log } = parts;
  const { label, mark } = source;
  const [content] = await Promise.all([describe(siteFiles, source, signal), pause(CALM_MS, signal)]);
  const view = localPeer.view();
  const rollout = rolloutOf(view, subject);
  const sites = sightsOf(view, siteLinks, rollout);
  const due = dueSource(parts, subject, sites);
  if (signal.aborted || due?.mark !== mark) return;
  const command = beginning(rollout, { label, mark, content, returnsTo: due.returnsTo }, sites, (site) =>
    content.tag === 'app' ? siteFiles.whyUnfit(site, content.shipment) : null,
  );
  await localPeer.command(command, BY_KITH);
  log.info({ subject, edition: label }, 'rollout began');
}

async function describe(files: SiteFiles, source: Source, signal: AbortSignal): Promise<Content> {
  if (source.tag === 'app')
    return {
      tag: 'app',
      frozen: source.frozen,
      shipment: await files.describeSlug(source.app, source.slug, signal),
    };
  if (source.tag === 'stack') {
    const images = await Array.fromAsync(source.images, async (image) => ({
      key: image.arch,
      name: image.name,
      madeAt: dateOf(image),
      file: await files.describeBlob(image.blob, true, signal),
    }));
    return { tag: 'stack', images };
  }
  const { version, signed } = source.target;
  const bundles = await mapValues(source.target.bundles, (blob) => files.describeBlob(blob, true, signal));
  const debs = await mapValues(signed?.files ?? {}, async ({ blob, signature }) => ({
    file: await files.describeBlob(blob, false, signal),
    signature,
  }));
  return {
    tag: 'kith',
    packages: { version, bundles, signed: signed ? { key: signed.key, files: debs } : null },
  };
}

async function mapValues<From, To>(
  record: Readonly<Record<string, From>>,
  convert: (value: From) => Promise<To>,
): Promise<Record<string, To>> {
  const made: Record<string, To> = {};
  for (const [key, value] of Object.entries(record)) made[key] = await convert(value);
  return made;
}

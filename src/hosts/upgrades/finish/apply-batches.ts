/*
 * How the CLI and the dashboard apply confirmed steps. Each cluster carries out its own batch, also without the client.
 * The client only gives the next site its batch once the last one has succeeded.
 */
import type {
  SiteStepsResource,
  UpgradeStepResource,
  UpgradeStepsResource,
} from '../../../api/hosts/upgrade-step.ts';
import { isOpen, isUnderWay, type Batch } from './step-lists.ts';

export type StepsClient = {
  apply(body: { steps: string[]; declined: string[]; site?: string }): Promise<UpgradeStepsResource>;
  /** Pauses, and reads the list again. Null while the agent does not answer. */
  lookAgain(site: string | null): Promise<UpgradeStepsResource | null>;
  /** `left` are the steps of `batch` that are not done. */
  onProgress(batch: Batch, left: readonly UpgradeStepResource[], list: UpgradeStepsResource): void;
  now(): number;
};

const SILENT_MINUTES_MAX = 10;
const STALLED_HOURS_MAX = 2;

/** @returns why some steps are not done, or null if all are */
export async function applyBatches(client: StepsClient, batches: readonly Batch[]): Promise<string | null> {
  const skipped: string[] = [];
  for (const batch of batches) {
    const { site, steps } = batch;
    // The list may be hours old when a site's turn comes.
    const declined = steps.filter((step) => !isOpen(step)).map(({ id }) => id);
    const list = await client.apply({
      steps: steps.map(({ id }) => id),
      declined,
      ...(site !== null && { site }),
    });
    if (site !== null && partOf(list, site).note !== null) {
      skipped.push(site);
      continue;
    }
    const failure = await follow(client, batch, list);
    if (failure !== null) return failure;
  }
  return skipped.length === 0 ? null : `Skipped the sites that are out of reach: ${skipped.join(', ')}`;
}

async function follow(
  client: StepsClient,
  batch: Batch,
  first: UpgradeStepsResource,
): Promise<string | null> {
  const { site } = batch;
  const at = site === null ? '' : ` at ${site}`;
  let heardAt = client.now();
  let last = { text: '', at: heardAt };
  for (let list: UpgradeStepsResource | null = first; ; list = await client.lookAgain(site)) {
    if (list === null || partOf(list, site).note !== null) {
      if (client.now() - heardAt < SILENT_MINUTES_MAX * 60_000) continue;
      return `The agent${at} has not answered for ${SILENT_MINUTES_MAX} minutes`;
    }
    heardAt = client.now();
    const { steps } = partOf(list, site);
    const left = steps.filter((step) => batch.steps.some(({ id }) => id === step.id));
    client.onProgress(batch, left, list);
    // Asking for a manual step only takes its refusal back.
    const isTakenBack = !batch.steps.some(isOpen) && left.every(({ state }) => state === 'manual');
    if (left[0] === undefined || isTakenBack) return null;
    const failed = left.find(({ state }) => state === 'failed');
    const others = left.some(isUnderWay) ? `. The other confirmed steps${at} continue` : '';
    if (failed !== undefined) return withNote(`The step ${failed.id} failed${at}`, failed) + others;
    if (!left.some(isUnderWay)) return withNote(`The step ${left[0].id} was not applied${at}`, left[0]);
    const text = JSON.stringify(left);
    if (text !== last.text) last = { text, at: heardAt };
    if (heardAt - last.at > STALLED_HOURS_MAX * 3_600_000)
      return `The steps${at} have shown no progress for ${STALLED_HOURS_MAX} hours. The cluster keeps trying`;
  }
}

function partOf(
  { steps, sites }: UpgradeStepsResource,
  site: string | null,
): Omit<SiteStepsResource, 'name'> {
  if (site === null) return { steps, note: null };
  return sites?.find(({ name }) => name === site) ?? { steps: [], note: 'Not listed' };
}

function withNote(text: string, { note }: UpgradeStepResource): string {
  return note === null ? text : `${text}: ${note}`;
}

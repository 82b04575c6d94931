import { applyBatches, type StepsClient } from '../../src/hosts/upgrades/finish/apply-batches.ts';
import { countSteps, isOpen, type Batch } from '../../src/hosts/upgrades/finish/step-lists.ts';
import { api, toApiError } from '../lib/api.ts';
import { refresh } from '../lib/resource.ts';
import { Store } from '../lib/store.ts';
import type { Tone } from '../parts/basics.tsx';
import { InputError } from '../parts/form.tsx';

type Run = { readonly isRunning: boolean; readonly tone: Tone; readonly message: string };

const LOOK_MS = 2_000;

/** A run goes on while the user visits other pages. */
export const stepsRun = new Store<Run | null>(null);

const client: StepsClient = {
  now: () => performance.now(),
  apply: (body) => api.post('/kith/upgrade/steps/actions/apply', body),
  async lookAgain(site) {
    await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
    return api.get(`/kith/upgrade/steps?${site === null ? '' : `site=${site}`}`).catch((error: unknown) => {
      if ((toApiError(error).status ?? 500) < 500) throw error;
      return null;
    });
  },
  onProgress(batch, left) {
    const message = `Applying ${countSteps([batch])}: ${batch.steps.length - left.length} done`;
    stepsRun.set({ isRunning: true, tone: 'info', message });
  },
};

/** Never throws: the outcome goes to `stepsRun`. */
export async function applySteps(batches: readonly Batch[]): Promise<void> {
  stepsRun.set({ isRunning: true, tone: 'info', message: `Applying ${countSteps(batches)}` });
  const failure = await applyBatches(client, batches).catch((error: unknown) => toApiError(error).message);
  const isTakenBack = !batches.some(({ steps }) => steps.some(isOpen));
  const message =
    failure ?? (isTakenBack ? 'The step is no longer declined' : `Applied ${countSteps(batches)}`);
  stepsRun.set({ isRunning: false, tone: failure === null ? 'good' : 'error', message });
  refresh();
}

export async function declineSteps(batches: readonly Batch[]): Promise<void> {
  const skipped: string[] = [];
  for (const { site, steps } of batches) {
    const body = { steps: steps.map(({ id }) => id), ...(site !== null && { site }) };
    const { sites = [] } = await api.post('/kith/upgrade/steps/actions/decline', body);
    skipped.push(...sites.filter(({ name, note }) => name === site && note !== null).map(({ name }) => name));
  }
  if (skipped.length > 0)
    throw new InputError(`Skipped the sites that are out of reach: ${skipped.join(', ')}`);
}

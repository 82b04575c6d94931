import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { MissingStep } from '../../src/api/hosts/missing-steps.ts';
import type { HostsProps } from '../hosts/props.ts';
import { useSteady } from '../lib/steady.ts';
import { mayAdminister } from '../lib/rights.ts';
import { readSaved, save } from '../lib/saved.ts';
import { Store, useStore } from '../lib/store.ts';
import { Section } from '../parts/basics.tsx';
import { lazy } from '../parts/lazy.tsx';

/** Set by the problems, so that one examination of the hosts serves both. */
export const missing = new Store<readonly MissingStep[]>([]);

const KEY = 'kith-first-steps';
const StepList = lazy(async () => (await import('../remedies/step-list.tsx')).StepList);

/** Leads an admin through what the cluster still lacks. */
export function FirstSteps({ peers }: HostsProps): VNode | null {
  const steps = useSteady(useStore(missing));
  const [isDismissed, setDismissed] = useState(readSaved('localStorage', KEY) !== null);
  if (isDismissed || steps.length === 0 || !mayAdminister()) return null;
  function dismiss(): void {
    save('localStorage', KEY, 'dismissed');
    setDismissed(true);
  }
  return (
    <Section
      title="Not set up yet"
      tools={
        <button class="quiet" onClick={dismiss}>
          Dismiss
        </button>
      }
    >
      <StepList steps={steps} peers={peers} />
    </Section>
  );
}

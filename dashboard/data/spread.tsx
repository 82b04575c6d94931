import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { PlannedSwitch } from '../../src/api/inventory/inventory-types.ts';
import { api } from '../lib/api.ts';
import { useResource } from '../lib/resource.ts';
import { mayAdminister } from '../lib/rights.ts';
import { Dialog } from '../parts/dialog.tsx';
import { Notes, Notice } from '../parts/notice.tsx';
import { WHILE_COPYING } from './limits.ts';

type Plan = readonly PlannedSwitch[];

/** Offers to even out data that has gathered on one host. */
export function Spread(): VNode {
  const plan = useResource('/kith/data-spread').data ?? [];
  // The dialog keeps the plan that the user read, although each switch changes the offer.
  const [opened, setOpened] = useState<Plan | null>(null);
  const host = plan[0]?.from.name;
  return (
    <>
      {host !== undefined && (
        <Notice
          tone="info"
          message={`Most data is on ${host}`}
          hint="If that host fails, all of its apps are interrupted at once."
        >
          {mayAdminister() && (
            <div class="remedy">
              <button aria-haspopup="dialog" onClick={() => setOpened(plan)}>
                Spread the data
              </button>
            </div>
          )}
        </Notice>
      )}
      {opened !== null && <SpreadDialog plan={opened} onClose={() => setOpened(null)} />}
    </>
  );
}

function SpreadDialog({ plan, onClose }: { readonly plan: Plan; readonly onClose: () => void }): VNode {
  const [done, setDone] = useState(0);
  async function run(): Promise<readonly string[]> {
    const warnings: string[] = [];
    for (const step of plan.slice(done)) {
      warnings.push(...(await perform(step)));
      setDone((count) => count + 1);
    }
    return warnings;
  }
  const result = (warnings: readonly string[]): VNode => (
    <Notes
      outcome={plan.map(({ subject, to }) => `The ${subject} is now on ${to.name}.`).join(' ')}
      notes={warnings}
    />
  );
  return (
    <Dialog title="Spread the data" action={{ name: 'Spread', run, result }} onClose={onClose}>
      <p>
        These move one at a time. Nothing is lost, but apps restart or reconnect. Keep this page open until
        the end.
      </p>
      <ul>
        {plan.map(({ volume, subject, to, swap }, at) => (
          <li key={volume}>
            The {subject} {at < done ? 'is now on' : 'goes to'} <b>{to.name}</b>
            {!swap && at >= done && '. All its files are copied first, while the app keeps running'}
          </li>
        ))}
      </ul>
    </Dialog>
  );
}

/** Never forces a switch, so the peer refuses one that would lose writes. Returns the peer's warnings. */
async function perform({ app, volume, provider, to }: PlannedSwitch): Promise<readonly string[]> {
  const body = { peer: to.id };
  if (provider === null)
    return (
      (await api.post(`/kith/apps/${app.id}/volumes/${volume}/move`, body, WHILE_COPYING)).warnings ?? []
    );
  await api.post(`/kith/providers/${provider}/actions/switch`, body, WHILE_COPYING);
  return [];
}
